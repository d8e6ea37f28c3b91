#include "modes/llm/dialects/provider_guardrails.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "modes/llm/dialects/patch.h"

namespace kith::modes::llm::dialects {
namespace {

constexpr std::string_view kBedrockField = "guardrailConfig";
constexpr std::string_view kSafetyField = "safetySettings", kArmorField = "modelArmorConfig";
constexpr size_t kMaxGuardrailIdBytes = 2048;  // that Bedrock takes

// It may go into a header.
bool is_guardrail_word(std::string_view text) {
  return !text.empty() && text.size() <= kMaxGuardrailIdBytes &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// As JSON. Google's REST clients send the numbers of Gemini's own API, and Vertex AI numbers differently.
std::string named_category(std::string_view category) {
  constexpr uint64_t kFirstNumber = 7;
  constexpr std::array<std::string_view, 5> kNames = {"HARASSMENT", "HATE_SPEECH", "SEXUALLY_EXPLICIT",
                                                      "DANGEROUS_CONTENT", "CIVIC_INTEGRITY"};
  const uint64_t number = parse_u64(category).value_or(0);
  if (number < kFirstNumber || number - kFirstNumber >= kNames.size()) return std::string(category);
  return quote("HARM_CATEGORY_" + std::string(kNames[number - kFirstNumber]));
}

class GuardrailPassing {
 public:
  GuardrailPassing(std::string_view body, Translation& translation)
      : body_(body), translation_(translation), target_(translation.target), out_(translation.out) {}

  void run() {
    const std::string_view of_gemini =
        member_value(body_, translation_.request.members, kGeminiSettingsField);
    if (!of_gemini.empty()) remove_gemini_settings(of_gemini);
    if (target_.cloud == Cloud::bedrock) pass_to_bedrock();
    if (target_.dialect == Dialect::gemini) pass_to_google(of_gemini);
    if (target_.dialect == Dialect::responses && out_.bridge.translates()) pass_to_openai();
  }

 private:
  bool is_refused(std::string_view field) const { return std::ranges::count(target_.drop_fields, field) > 0; }

  // The client's value under the last of these names that it has. Empty if it has none, or if the provider's
  // `drop_fields` have one of the names.
  std::string_view asked(Names names) const {
    std::string_view found;
    for (const std::string_view name : names) {
      if (is_refused(name)) return {};
      const std::string_view value = member_value(body_, translation_.request.members, name);
      if (!value.empty() && value != "null") found = value;
    }
    return found;
  }

  // The steps before have reported what they did not know.
  void unreport(Names names) {
    for (const std::string_view name : names) std::erase(out_.dropped, name);
  }

  // The body has come from a JsonWriter.
  void add(std::string_view key, std::string_view value) {
    out_.body.pop_back();
    JsonWriter(out_.body).raw(key, value).end_object();
  }

  // Some models take a chat request only as one for Responses.
  void pass_to_openai() {
    const std::string_view moderation = asked({"moderation"});
    if (moderation.empty()) return;
    add("moderation", moderation);
    unreport({"moderation"});
  }

  void remove_gemini_settings(std::string_view settings) {
    unreport({kGeminiSettingsField});
    for (const std::string_view field : {kSafetyField, kArmorField})
      if (!member(settings, field).empty()) translation_.drop(field);
    JsonIndex index;
    if (out_.bridge.translates() || !index.parse(out_.body, 1)) return;
    out_.body = patch_members(out_.body, members_of(index.root()), {{kGeminiSettingsField, ""}});
  }

  void pass_to_google(std::string_view of_gemini) {
    const auto wanted = [&](std::string_view camel, std::string_view snake) {
      const std::string_view own = is_refused(camel) || is_refused(snake) ? "" : member(of_gemini, camel);
      return own.empty() ? asked({snake, camel}) : own;
    };
    const std::string_view armor = wanted(kArmorField, "model_armor_config");
    const std::string_view safety = wanted(kSafetyField, "safety_settings");
    // Only Vertex AI has Model Armor, and it refuses safety settings beside it.
    if (!armor.empty() && target_.cloud == Cloud::vertex) {
      add(kArmorField, armor);
      unreport({kArmorField, "model_armor_config"});
    } else if (is_array(safety)) {
      unreport({kSafetyField, "safety_settings"});
      add(kSafetyField, fitted_safety(safety));
    }
  }

  // Gemini's own API refuses what only Vertex AI has, and a fallback may lead from one to the other.
  std::string fitted_safety(std::string_view safety) {
    const bool is_vertex = target_.cloud == Cloud::vertex;
    std::string list;
    JsonWriter json(list);
    json.array();
    for (Elements each(safety); each.next();) {
      const std::string category = named_category(member(each.value(), "category"));
      if (!is_vertex &&
          (category.starts_with("\"HARM_CATEGORY_IMAGE_") || category == "\"HARM_CATEGORY_JAILBREAK\"")) {
        translation_.drop("safetySettings.category");
        continue;
      }
      json.object();
      if (!category.empty()) json.raw("category", category);
      for (const std::string_view key : {"threshold", "method"})
        if (const std::string_view value = member(each.value(), key);
            !value.empty() && (is_vertex || key != "method"))
          json.raw(key, value);
      json.end_object();
    }
    json.end_array();
    return list;
  }

  // The provider's own counts before the body's, and that before the one in the client's headers.
  void pass_to_bedrock() {
    const BedrockGuardrail& own = target_.configured_guardrail;
    if (!own.id.empty() && !own.version.empty()) {
      if (!target_.clients_guardrail.id.empty()) translation_.drop(kGuardrailIdHeader);
      if (target_.dialect != Dialect::messages) add_to_converse(own, false);
      return;
    }
    const std::string_view config = asked({kBedrockField});
    const bool is_in_body = !config.empty() && !(is_object(config) && !Elements(config).next());
    if (!is_in_body && (target_.clients_guardrail.id.empty() || is_refused(kBedrockField))) return;
    const std::string_view version = member(config, "guardrailVersion");
    const BedrockGuardrail wanted =
        is_in_body ? BedrockGuardrail{text_of(member(config, "guardrailIdentifier")),
                                      is_number(version) ? std::string(version) : text_of(version),
                                      text_of(member(config, "trace"))}
                   : target_.clients_guardrail;
    if (!is_guardrail_word(wanted.id) || !is_guardrail_word(wanted.version) ||
        (!wanted.trace.empty() && !is_guardrail_word(wanted.trace)))
      return translation_.refuse(is_in_body ? kBedrockField : kGuardrailIdHeader,
                                 "needs the identifier and the version of a guardrail, each as one word");
    unreport({kBedrockField});
    const bool is_async = out_.stream && text_of(member(config, "streamProcessingMode")) == "async";
    if (target_.dialect == Dialect::messages) return add_to_invoke(wanted, is_async);
    add_to_converse(wanted, is_async);
  }

  // Converse reads no headers.
  void add_to_converse(const BedrockGuardrail& guardrail, bool is_async) {
    if (target_.dialect == Dialect::responses)
      return translation_.refuse("model", "is served by Bedrock's Responses API, which applies no guardrail");
    std::string config;
    JsonWriter json(config);
    json.object().text("guardrailIdentifier", guardrail.id).text("guardrailVersion", guardrail.version);
    if (!guardrail.trace.empty()) json.text("trace", lower(guardrail.trace));
    if (is_async) json.escaped("streamProcessingMode", "async");
    json.end_object();
    add(kBedrockField, config);
  }

  void add_to_invoke(const BedrockGuardrail& guardrail, bool is_async) {
    out_.headers = {{kGuardrailIdHeader, guardrail.id}, {kGuardrailVersionHeader, guardrail.version}};
    std::string trace = guardrail.trace;
    for (char& c : trace) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    if (!trace.empty()) out_.headers.emplace_back(kGuardrailTraceHeader, std::move(trace));
    if (is_async) add("amazon-bedrock-guardrailConfig", R"({"streamProcessingMode":"ASYNCHRONOUS"})");
  }

  const std::string_view body_;
  Translation& translation_;
  const Target& target_;
  ProviderRequest& out_;
};

}  // namespace

void pass_on_guardrails(std::string_view body, Translation& translation) {
  if (translation.request.operation == Operation::generate) GuardrailPassing(body, translation).run();
}

}  // namespace kith::modes::llm::dialects
