// Copying names and values, most of which are so short that a call of memcpy costs more than they do.
#pragma once

#include <cstddef>
#include <cstring>
#include <string>
#include <string_view>

namespace kith {

// Copies a text of one to two pieces by its first piece and its last.
template <size_t Piece>
[[gnu::always_inline]] inline void copy_ends(char* to, std::string_view text) {
  const size_t last = text.size() - Piece;
  std::memcpy(to, text.data(), Piece);
  std::memcpy(to + last, text.data() + last, Piece);
}

// Returns where the copy ends. It touches no byte outside the text and its copy, which do not overlap.
[[gnu::always_inline]] inline char* copy_text(char* to, std::string_view text) {
  const size_t size = text.size();
  if (size >= 8) {
    if (size <= 16) {
      copy_ends<8>(to, text);
    } else if (size <= 32) {
      copy_ends<16>(to, text);
    } else {
      std::memcpy(to, text.data(), size);
    }
  } else if (size >= 4) {
    copy_ends<4>(to, text);
  } else if (size >= 2) {
    copy_ends<2>(to, text);
  } else if (size == 1) {
    *to = text.front();
  }
  return to + size;
}

// Joins the texts, none of which lies in `out`. With the room of an earlier call it allocates nothing.
template <class... Texts>
void assign_texts(std::string& out, const Texts&... texts) {
  out.resize((std::string_view(texts).size() + ...));
  char* to = out.data();
  ((to = copy_text(to, texts)), ...);
}

}  // namespace kith
