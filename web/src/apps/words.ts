// An application in the words of the list and of its page.
import type { Application } from "../api/types";
import { withQuery } from "../api/paths";
import { label, NONE, some } from "../ui/format";

export const TYPES: Record<Application["type"], string> = {
  proxy: "Behind Kith",
  forwardAuth: "Behind your own proxy",
  oidc: "OpenID client",
  saml: "SAML application",
  ldap: "LDAP application",
};

export const NEXT_STEPS: Partial<Record<Application["type"], string>> = {
  proxy: "Let its requests reach Kith, in DNS or at your proxy, and let only Kith reach it.",
  forwardAuth: "Let your proxy ask /.kith/auth about each request, and pass the Remote headers on.",
  ldap: "Groups keep others out only if the application searches for a person before it checks the password.",
};

const FIELD_WORDS: Record<string, string> = {
  allow: "Who may use it",
  groups: "Who may use it",
  redirect_urls: "Redirect URLs",
  consumer_urls: "Consumer URLs",
  public_paths: "Paths without a login",
  sign_on_url: "Sign-on URL",
  listen: "Listen at",
  bind_dn: "Bind DN",
  users_dn: "Base DN of users",
  groups_dn: "Base DN of groups",
  document: "OpenAPI document",
  key_header: "Header",
};

/** Returns what the pages call a field of the routes. */
export const wordsFor = (field: string) => FIELD_WORDS[field] ?? label(field);

/** Stands for the binds whose application is not known, and for everybody who can bind. */
export const LDAP_PROVIDER = "ldapProvider";

/** The name of an LDAP application begins with its type, which the pages show apart. */
export const isLdapApp = (name: string) => name.startsWith("ldap:");
export const titleOf = (name: string) => name.replace(/^ldap:/, "");

/** Returns the name for a list that has no column of types. */
export const labelOf = (name: string) => (name === LDAP_PROVIDER ? "LDAP" : name.replace(/^ldap:(.*)/, "$1 (LDAP)"));

export const pageOf = (name: string) => withQuery("/apps", { name });

/** Returns the question for the access review, to which the applications that sign people in themselves are clients. */
export const reviewOf = ({ type, name }: Application) =>
  withQuery("/access", {
    kind: type === "proxy" || type === "forwardAuth" ? "app" : "client",
    name,
  });

export function audienceOf({ allow, has_rules }: Pick<Application, "allow" | "has_rules">): string {
  if (!allow) return has_rules ? "By its rules" : NONE;
  const { everyone, groups = [], users = [], domains = [] } = allow;
  const named = everyone ? "Everybody" : some([...groups, ...users, ...domains.map((domain) => `@${domain}`)]);
  return has_rules ? `${named}, and by its rules` : named;
}
