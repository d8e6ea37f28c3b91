# A token with the scope ledger:write is for administrators, and for nobody who acts in their name.
package orchestrator

oauth := input.request.oauth

writes if "ledger:write" in split(oauth.scope, " ")

default result["allowed"] := false

result["allowed"] if not writes

result["allowed"] if {
	"admins" in oauth.user.groups
	not oauth.claims.act
}

result["external_message"] := "Only administrators get ledger:write." if not result.allowed
