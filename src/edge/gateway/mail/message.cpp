#include "gateway/mail/message.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/json.h"
#include "base/text.h"
#include "base/utf8.h"
#include "gateway/languages/languages.h"
#include "gateway/own_address.h"
#include "http/http1/codec.h"

namespace kith::gateway {
namespace {

constexpr size_t kMaxMailTextBytes = 2000, kMaxMailTitleBytes = 300;
constexpr size_t kMaxEncodedLine = 76;    // RFC 2045 section 6.7
constexpr size_t kEncodedWordBytes = 39;  // 52 characters of base64, which fit into such a line with a name

// Controls, Unicode's separators of lines, and what reverses the direction of the text that follows.
bool breaks_a_line(char32_t point) {
  return point < 0x20 || (point >= 0x7f && point <= 0x9f) || (point >= 0x2028 && point <= 0x202e) ||
         (point >= 0x2066 && point <= 0x2069);
}

std::string as_mail_line(std::string_view text, size_t max_bytes = kMaxMailTextBytes) {
  std::string line;
  for (text = utf8_prefix(text, max_bytes); !text.empty();) {
    const std::string_view character = text.substr(0, utf8_size(text));
    if (character.empty()) {
      line += kReplacementCharacter;
    } else {
      line += breaks_a_line(utf8_code_point(character)) ? " " : character;
    }
    text.remove_prefix(std::max<size_t>(character.size(), 1));
  }
  return std::string(trim(line));
}

// A reader would decode what only looks like an encoded word, so that is encoded too.
bool is_plain_header_text(std::string_view text) {
  return text.find("=?") == std::string_view::npos &&
         std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

std::string as_encoded_words(std::string_view text) {
  std::string words;
  while (!text.empty()) {
    const std::string_view piece = utf8_prefix(text, kEncodedWordBytes);
    words.append(words.empty() ? "" : "\r\n ").append("=?utf-8?B?" + base64(as_bytes(piece)) + "?=");
    text.remove_prefix(piece.size());
  }
  return words;
}

std::string mailbox_header(const Mailbox& mailbox) {
  if (mailbox.name.empty()) return mailbox.address;
  const bool can_be_quoted =
      is_plain_header_text(mailbox.name) && mailbox.name.find_first_of("\"\\") == std::string::npos;
  return (can_be_quoted ? '"' + mailbox.name + '"' : as_encoded_words(mailbox.name)) + "\r\n <" +
         mailbox.address + ">";
}

// RFC 2045 section 6.7. A dot that begins a line is encoded too, which SMTP would take for the end.
std::string as_quoted_printable(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  size_t column = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    if (byte == '\n' || column + 4 > kMaxEncodedLine) {
      out += byte == '\n' ? "\r\n" : "=\r\n";
      column = 0;
      if (byte == '\n') continue;
    }
    const bool is_last = i + 1 == text.size() || text[i + 1] == '\n';
    if (byte < ' ' || byte > '~' || byte == '=' || (byte == ' ' && is_last) || (byte == '.' && column == 0)) {
      out += {'=', kDigits[byte >> 4], kDigits[byte & 0xf]};
      column += 3;
    } else {
      out += text[i];
      ++column;
    }
  }
  return out;
}

// RFC 5322 section 4.3 has the zone GMT as obsolete.
std::string mail_date(WallTime time) {
  const std::string date = http::format_http_date(time);
  return date.substr(0, date.rfind(' ')) + " +0000";
}

}  // namespace

MailMessage compose_mail(const GatewayConfig& config, const Mail& mail, std::string id, WallTime now) {
  const Translator translator(config, mail.languages);
  const bool is_translated = translator.covers(mail.subject, mail.lead);
  const auto say = [&](const std::string& english) {
    return as_mail_line(is_translated ? translator.text(english) : english);
  };
  const std::string site = config.pages.site_name.empty() ? host_of_url(config.url) : config.pages.site_name;
  MailMessage message{.id = std::move(id), .date = now, .kind = mail.kind};
  if (config.mail) message.from = config.mail->sender();
  message.from.name = as_mail_line(message.from.name.empty() ? config.pages.site_name : message.from.name,
                                   kMaxMailTitleBytes);
  message.to = {as_mail_line(mail.name, kMaxMailTitleBytes), mail.to};
  message.subject = as_mail_line((site.empty() ? "" : site + ": ") + say(mail.subject), kMaxMailTitleBytes);
  message.link = as_mail_line(mail.link, mail.link.size());

  std::string facts;
  for (const Mail::Fact& fact : mail.facts)
    if (!fact.value.empty())
      facts.append(facts.empty() ? "" : "\n").append(say(fact.label) + " " + as_mail_line(fact.value));
  const std::string greeting = say("Hello") + (message.to.name.empty() ? "" : " ") + message.to.name + ",";
  const std::string help =
      config.pages.contact.empty() ? "" : say("For help, ask:") + " " + as_mail_line(config.pages.contact);
  for (const std::string& paragraph :
       {greeting, say(mail.lead), message.link, facts, say(mail.closing), help})
    if (!paragraph.empty()) message.text.append(message.text.empty() ? "" : "\n").append(paragraph + "\n");
  return message;
}

std::string encode_mime(const MailMessage& message) {
  const std::string& sender = message.from.address;
  std::string out;
  const auto add = [&out](std::string_view name, std::string_view value) {
    out.append(name).append(": ").append(value).append("\r\n");
  };
  add("Date", mail_date(message.date));
  add("From", mailbox_header(message.from));
  add("To", message.to.address);
  add("Subject", is_plain_header_text(message.subject) ? message.subject : as_encoded_words(message.subject));
  add("Message-ID", "<" + message.id + "@" + sender.substr(sender.find('@') + 1) + ">");
  add("Auto-Submitted", "auto-generated");  // RFC 3834: no out-of-office reply
  add("MIME-Version", "1.0");
  add("Content-Type", "text/plain; charset=utf-8");
  add("Content-Transfer-Encoding", "quoted-printable");
  return out + "\r\n" + as_quoted_printable(message.text);
}

std::string encode_webhook_body(const MailMessage& message) {
  json::object body;
  body["id"] = message.id;
  body["kind"] = message.kind;
  if (is_mail_address(message.from.address)) body["from"] = message.from.address;
  body["to"] = message.to.address;
  body["name"] = message.to.name;
  body["subject"] = message.subject;
  body["text"] = message.text;
  if (!message.link.empty()) body["link"] = message.link;
  return json::serialize(body);
}

}  // namespace kith::gateway
