"""More of the names that users rely on, as a used node of scene_0_4_0 tells them."""

import surface
import surface_0_3_0
from release import json_keys
from use_0_4_0 import NAMED_BUDGET

COMMAND_LINES = [
    "upgrade check -o json",
    "users show tom -o json",
    "users scim -o json",
    "users export tom",
    "certificates list -o json",
    "admin usage get models",
]
ADMIN_PATHS = ["/users/tom", "/users/kim", f"/budgets{NAMED_BUDGET}", "/personal-budgets/people%3Adave"]


def command_output_of_0_4_0(node):
    return surface.command_output(node, COMMAND_LINES)


def admin_fields_of_0_4_0(node):
    documents = {path: node.admin.get(path) for path in ADMIN_PATHS}
    documents["POST /own-users"] = node.admin.call("POST", "/own-users", {"username": "surface"})
    documents["DELETE /users/surface"] = node.admin.call("DELETE", "/users/surface")
    return [f"{name} {key}" for name, document in documents.items() for key in json_keys(document)]


OF_THE_PROGRAM = surface_0_3_0.OF_THE_PROGRAM
OF_A_NODE = (command_output_of_0_4_0, admin_fields_of_0_4_0, *surface_0_3_0.OF_A_NODE)
