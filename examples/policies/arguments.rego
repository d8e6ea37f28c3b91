# Everybody may read. Only the finance group may transfer, and only small amounts to our own accounts.
package orchestrator

call := input.request.mcp.tool.params

# The gateway has verified the token before it asks the policy.
claims := io.jwt.decode(trim_prefix(input.request.http.headers.Authorization, "Bearer "))[1]

default result["allowed"] := false

result["allowed"] if strings.any_prefix_match(call.name, ["list_", "get_"])

result["allowed"] if {
	call.name == "transfer"
	"finance" in claims.groups
	within_limits
}

# A list of tools asks without arguments.
within_limits if not call.arguments

within_limits if {
	is_number(call.arguments.amount)
	call.arguments.amount <= 1000
	every account in call.arguments.to {
		regex.match(`^ACME-[0-9]+$`, account)
	}
}

result["external_message"] := "Transfers are for the finance group, up to 1,000." if {
	call.name == "transfer"
	not result.allowed
}
