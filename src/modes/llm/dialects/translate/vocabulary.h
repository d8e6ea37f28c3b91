// The fields of requests and the kinds of items that the translators know. A provider of the client's own
// dialect gets all others too. tests/e2e/test_llm_drift.py compares these lists with the types of the
// official SDKs, and reads them from this file by their names. g++ 12 does not take them as constexpr.
#pragma once

#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

// A field that is neither translated nor refused is dropped and reported. A translator out of chat may take
// further fields.
inline const Names kChatFields = {"messages",
                                  "max_tokens",
                                  "max_completion_tokens",
                                  "stream_options",
                                  "n",
                                  "temperature",
                                  "top_p",
                                  "tools",
                                  "tool_choice",
                                  "parallel_tool_calls",
                                  "response_format",
                                  "reasoning_effort",
                                  "modalities"};
inline const Names kRefusedChatFields = {"logprobs",           "top_logprobs", "logit_bias",   "audio",
                                         "web_search_options", "functions",    "function_call"};

inline const Names kResponsesFields = {"input",
                                       "instructions",
                                       "max_output_tokens",
                                       "temperature",
                                       "top_p",
                                       "tools",
                                       "tool_choice",
                                       "parallel_tool_calls",
                                       "reasoning",
                                       "text",
                                       "store",
                                       "include",
                                       "metadata",
                                       "user",
                                       "stream_options",
                                       "prompt_cache_key",
                                       "cache_control"};
inline const Names kRefusedResponsesFields = {"previous_response_id", "conversation", "background", "prompt",
                                              "top_logprobs"};

inline const Names kMessagesFields = {
    "messages",    "system",         "max_tokens", "temperature", "top_p",         "top_k",        "tools",
    "tool_choice", "stop_sequences", "metadata",   "thinking",    "output_config", "output_format"};
inline const Names kRefusedMessagesFields = {"mcp_servers", "container"};

// The items of a Responses history. These have an equivalent in chat.
inline const Names kTranslatedItems = {"message",
                                       "function_call",
                                       "function_call_output",
                                       "custom_tool_call",
                                       "custom_tool_call_output",
                                       "reasoning",
                                       "image_generation_call",
                                       "output_audio",
                                       "additional_tools",
                                       "tool_search_output",
                                       "agent_message",
                                       "configuration_update"};
// These become text: what the model did with a tool that chat lacks, and what it was told.
inline const Names kDeedItems = {"web_search_call",  "file_search_call", "code_interpreter_call",
                                 "computer_call",    "local_shell_call", "shell_call",
                                 "apply_patch_call", "mcp_call",         "mcp_approval_request",
                                 "program",          "clock_call",       "video_metadata_call",
                                 "video_read_call",  "multi_agent_call"};
inline const Names kNewsItems = {
    "computer_call_output",   "local_shell_call_output", "shell_call_output",    "apply_patch_call_output",
    "mcp_approval_response",  "program_output",          "clock_call_output",    "video_metadata_call_output",
    "video_read_call_output", "multi_agent_call_output", "current_time_reminder"};
// These say nothing to another model. The result of a tool search is the tools, which are offered from then
// on.
inline const Names kSkippedItems = {"tool_search_call", "mcp_list_tools", "reasoning_deadline"};
// Only their provider can read or fulfill these.
inline const Names kRefusedItems = {"compaction", "compaction_trigger", "item_reference"};

// Likewise the blocks of a Messages history.
inline const Names kTranslatedBlocks = {
    "text",     "image",       "document",       "search_result", "thinking",     "redacted_thinking",
    "tool_use", "tool_result", "tool_reference", "tool_addition", "tool_removal", "compaction"};
inline const Names kDeedBlocks = {"server_tool_use",
                                  "mcp_tool_use",
                                  "mcp_tool_result",
                                  "web_search_tool_result",
                                  "web_fetch_tool_result",
                                  "code_execution_tool_result",
                                  "bash_code_execution_tool_result",
                                  "text_editor_code_execution_tool_result",
                                  "tool_search_tool_result",
                                  "advisor_tool_result"};
inline const Names kSkippedBlocks = {"fallback", "mcp_tool_listing"};
inline const Names kRefusedBlocks = {"container_upload"};

// What a translation does with an item or a block of a history.
enum class ItemFate : uint8_t { refused, translated, deed, news, skipped };

// A type that no list has is judged by its ending, since each API names its tools' items alike.
ItemFate fate_of_item(Json type);
ItemFate fate_of_block(Json type);

// A deed or news as escaped text: its type and its members. Ids, sealed values and encoded media are left
// out, since they would cost tokens and tell another model nothing.
std::string item_as_text(Json item, Translation& translation);

}  // namespace kith::modes::llm::dialects
