# Who may use the ledger's tools. What no rule allows is denied.
package orchestrator

default result["allowed"] := false

tool := input.request.mcp.tool.params

scopes := split(input.request.oauth.scope, " ")

result["allowed"] if {
	tool.name in {"listAccounts", "getAccount"}
	"ledger:read" in scopes
}

# A list has no arguments yet.
result["allowed"] if {
	tool.name == "transfer"
	"ledger:write" in scopes
	input.request.mcp.listing
}

result["allowed"] if {
	tool.name == "transfer"
	"ledger:write" in scopes
	is_number(tool.arguments.amount)
	tool.arguments.amount <= 1000
}

result["external_message"] := "An agent may transfer at most 1000." if tool.arguments.amount > 1000
