---@meta
-- Annotations for the Lua language server. Put this file beside your scripts, and annotate a hook like this:
--
--   ---@param api kith.Api
--   ---@param req kith.Request
--   function is_authorized(api, req) end
--
-- docs/reference/hooks-api.md says what each name does.

---@alias kith.Headers table<string, string|number|string[]|false>
---@alias kith.Value string|string[]

---@class kith.Request
---@field method string
---@field scheme string
---@field host string
---@field path string
---@field query string
---@field headers table<string, string?>
---@field cookies table<string, string?>
---@field body string
---@field client string
---@field id string

---@class kith.Response
---@field status integer
---@field headers table<string, string|string[]|nil>
---@field body string

---@class kith.Token
---@field client_id string
---@field grant_type string?
---@field scopes string[]
---@field claims table<string, any>
---@field user table<string, any>?

---@class kith.User
---@field connector string
---@field subject string
---@field issuer string
---@field auth_time integer
---@field acr string?

---@class kith.Api
---@field metadata table<string, any>
local api = {
  session = {}, http = {}, cache = {}, log = {}, json = {}, jwt = {},
  base64 = {}, url = {}, form = {}, html = {}, crypto = {},
}

---@type fun(status: integer, body?: string|table, headers?: kith.Headers)
api.respond = nil
---@type fun(url: string)
api.redirect = nil
---@type fun(options?: {idp?: string, prompt?: "login", max_age?: integer, acr_values?: string, login_hint?: string, return_url?: string})
api.login = nil
---@type fun(pattern: string, handler: fun(api: kith.Api, req: kith.Request))
api.route = nil

---@type fun(name: string): kith.Value?
api.session.get = nil
---@type fun(name: string, value: any): boolean
api.session.set = nil
---@type fun(connector?: string): kith.User?
api.session.user = nil
---@type fun(): string?
api.session.id = nil
---@type fun(subject: string, claims?: table<string, any>)
api.session.login = nil
---@type fun()
api.session.logout = nil

---@type fun(url: string, headers?: kith.Headers): kith.Response?, string?
api.http.get = nil
---@type fun(url: string, body?: string|table, headers?: kith.Headers): kith.Response?, string?
api.http.post = nil
---@type fun(options: {method?: string, url: string, body?: string|table, headers?: kith.Headers, timeout?: number}): kith.Response?, string?
api.http.request = nil
---@type fun(key: string, cache?: string): any, string?
api.cache.get = nil
---@type fun(key: string, value: any, seconds: number, cache?: string): true?, string?
api.cache.set = nil
---@type fun(key: string, cache?: string): true?, string?
api.cache.delete = nil
---@type fun(connector: string, username: string): table<string, kith.Value>?, string?
api.attributes = nil
---@type fun(name: string): string
api.secret = nil
---@type fun(message: string, fields?: table<string, any>)
api.log.debug = nil
---@type fun(message: string, fields?: table<string, any>)
api.log.info = nil
---@type fun(message: string, fields?: table<string, any>)
api.log.warn = nil
---@type fun(message: string, fields?: table<string, any>)
api.log.error = nil
---@type fun(): integer
api.now = nil
---@type fun(seconds: integer): {year: integer, month: integer, day: integer, hour: integer, min: integer, sec: integer, wday: integer}
api.date = nil
---@type fun(): string
api.random = nil

---@type fun(value: any): string
api.json.encode = nil
---@type fun(text: string): any, string?
api.json.decode = nil
---@type fun(token: string): table?, string?
api.jwt.decode = nil
---@type fun(token: string, options: {keys: string, issuer: string, audience: string}): table?, string?
api.jwt.verify = nil
---@type fun(claims: table, key: string): string?, string?
api.jwt.sign = nil
---@type fun(text: string): string
api.base64.encode = nil
---@type fun(text: string): string?, string?
api.base64.decode = nil
---@type fun(text: string): string
api.url.encode = nil
---@type fun(text: string): string?, string?
api.url.decode = nil
---@type fun(fields: table<string, string|number>): string
api.form.encode = nil
---@type fun(text: string): table<string, string>?, string?
api.form.decode = nil
---@type fun(text: any): string
api.html.escape = nil
---@type fun(text: string): string
api.crypto.sha256 = nil
---@type fun(key: string, text: string): string
api.crypto.hmac_sha256 = nil
---@type fun(a: string?, b: string?): boolean
api.crypto.equal = nil

-- As in `string`, with RE2's syntax.
regex = { find = string.find, match = string.match, gmatch = string.gmatch, gsub = string.gsub }
