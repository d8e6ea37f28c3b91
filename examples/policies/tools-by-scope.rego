# Each tool needs a scope. A tool that is not listed is denied.
package orchestrator

import input.request.mcp.tool.params as call

scope_of := {"list_accounts": "ledger:read", "get_balance": "ledger:read", "transfer": "ledger:write"}

granted := {scope | some scope in split(input.request.oauth.scope, " ")}

default result["allowed"] := false

result["allowed"] if scope_of[call.name] in granted

result["external_message"] := sprintf("%s needs the scope %s.", [call.name, scope_of[call.name]]) if {
	not result.allowed
}
