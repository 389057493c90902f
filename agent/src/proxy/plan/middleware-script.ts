/* File names are relative to the proxy's directory. */
export const SCRIPT_FILE = 'middleware.lua';
export const AUTH_SOCKET = 'sockets/auth.sock';
/** swarmd listens here for the IDs of services that a request waits for. */
export const WAKE_SOCKET = 'wake.sock';

/** Carries the map key of the authentication service from the script to the frontend `auth`. */
export const AUTH_SERVICE_HEADER = 'x-skep-auth-service';

/**
 * The Lua script for what HAProxy's rules cannot do: a subrequest, a wait, and a header whose name is data. It is constant, and
 * reads the texts of `middlewareOf` from variables. It uses a socket, because HAProxy 2.4 has no HTTP client.
 */
export const SCRIPT: string = String.raw`
local TIMEOUT_SECONDS = 10

local function set_of(words)
  local set = {}
  for word in words:gmatch('%S+') do set[word] = true end
  return set
end

local FRAMING = set_of('connection content-length expect keep-alive te trailer transfer-encoding upgrade')
local CREDENTIALS = set_of('authorization cookie')

-- CGI and its descendants read X_User and X.User as X-User.
local function canonical(name)
  return (name:gsub('%W', '-'))
end

-- Returns the subrequest: the client's headers, except those that describe the request or the user.
local function subrequest(txn, check)
  local headers = txn.http:req_get_headers()
  local scheme, method, query = headers['x-forwarded-proto'][0], txn.sf:method(), txn.f:query()
  local host = txn:get_var('txn.host') .. (headers['host'][0]:match(':%d+$') or '')
  local uri = (txn:get_var('txn.unstripped') or txn.sf:path()) .. (query and '?' .. query or '')
  local own = {
    ['${AUTH_SERVICE_HEADER}'] = check.key,
    ['host'] = check.host,
    ['connection'] = 'close',
    ['x-real-ip'] = headers['x-real-ip'][0],
    ['x-forwarded-for'] = headers['x-real-ip'][0],
    ['x-forwarded-proto'] = scheme,
    ['x-forwarded-host'] = host,
    ['x-forwarded-method'] = method,
    ['x-forwarded-uri'] = uri,
    ['x-original-method'] = method,
    ['x-original-uri'] = uri,
    ['x-original-url'] = scheme .. '://' .. host .. uri,
  }
  local lines = { 'GET ' .. check.path .. ' HTTP/1.1' }
  for name, value in pairs(own) do lines[#lines + 1] = name .. ': ' .. value end
  for name, values in pairs(headers) do
    local key = canonical(name)
    if CREDENTIALS[key] or not (own[key] or FRAMING[key] or check.identity[key]) then
      for index = 0, #values do lines[#lines + 1] = name .. ': ' .. values[index] end
    end
  end
  return table.concat(lines, '\r\n') .. '\r\n\r\n'
end

-- Returns nil if the body is incomplete.
local function parse_body(text, framing, is_cut)
  if is_cut or #text < tonumber(framing['content-length'] or 0) then return nil end
  if not framing['transfer-encoding'] then return text end
  local parts, position = {}, 1
  while true do
    local digits, start = text:match('^(%x+)\r\n()', position)
    if not digits then return nil end
    local size = tonumber(digits, 16)
    if size == 0 then return table.concat(parts) end
    parts[#parts + 1] = text:sub(start, start + size - 1)
    position = start + size + 2
  end
end

-- The frontend "auth" has validated the syntax. Raises an error if the headers are incomplete.
local function parse_response(text, is_cut)
  local status, head_end = tonumber(text:match('^HTTP/1%.%d (%d+)')), text:find('\r\n\r\n', 1, true)
  local rest = text:sub(head_end + 4)
  if status < 200 then return parse_response(rest, is_cut) end
  local headers, framing = {}, {}
  for name, value in text:sub(1, head_end):gmatch('\n([^:]+): ?([^\r]*)') do
    if FRAMING[name] then framing[name] = value else table.insert(headers, { name = name, value = value }) end
  end
  return { status = status, headers = headers, body = parse_body(rest, framing, is_cut) or '' }
end

-- Reads once, and less than a buffer: in HAProxy 2.6, a socket whose buffer was full stalls until its timeout.
local function exchange(socket, request, bytes_max)
  socket:settimeout(TIMEOUT_SECONDS)
  assert(socket:connect('unix@${AUTH_SOCKET}'))
  assert(socket:send(request))
  local text = socket:receive(bytes_max)
  return parse_response(text, #text >= bytes_max)
end

core.register_action('authenticate', { 'http-req' }, function(txn, bytes_max)
  local key, host, path, names = txn:get_var('txn.check'):match('^(%S+) (%S+) (%S+)(.*)')
  local identity = set_of(names:gsub('_', '-'))
  local request = subrequest(txn, { key = key, host = host, path = path, identity = identity })
  local socket = core.tcp()
  local is_ok, response = pcall(exchange, socket, request, tonumber(bytes_max))
  socket:close()
  if not is_ok or response.status >= 500 then return end
  if response.status >= 300 then
    txn:set_priv({ denial = response })
    txn:set_var('txn.verdict', 'denied')
    return
  end
  local grant = { identity = {}, cookies = {} }
  for _, header in ipairs(response.headers) do
    if identity[canonical(header.name)] then table.insert(grant.identity, header) end
    if header.name == 'set-cookie' then table.insert(grant.cookies, header.value) end
  end
  if #grant.cookies > 0 then txn:set_var('txn.response_edits', txn:get_var('txn.response_edits') or '\n') end
  txn:set_priv(grant)
  txn:set_var('txn.verdict', 'granted')
end, 1)

core.register_service('relay', 'http', function(applet)
  local denial = applet:get_priv().denial
  applet:set_status(denial.status)
  for _, header in ipairs(denial.headers) do applet:add_header(header.name, header.value) end
  applet:add_header('content-length', #denial.body)
  applet:start_response()
  if applet.method ~= 'HEAD' then applet:send(denial.body) end
end)

local EDIT = '([^:\n]+):([^\n]*)'

local function granted(txn, part)
  return txn:get_var('txn.verdict') == 'granted' and txn:get_priv()[part] or {}
end

core.register_action('edit_request', { 'http-req' }, function(txn)
  local removed, added = {}, granted(txn, 'identity')
  for name, value in txn:get_var('txn.request_edits'):gmatch(EDIT) do
    removed[canonical(name)] = true
    if value ~= '' then table.insert(added, { name = name, value = value }) end
  end
  for name in pairs(txn.http:req_get_headers()) do
    if removed[canonical(name)] then txn.http:req_del_header(name) end
  end
  for _, header in ipairs(added) do
    -- HAProxy drops a header that does not fit, without an error.
    local count = txn.f:req_fhdr_cnt(header.name)
    txn.http:req_add_header(header.name, header.value)
    if txn.f:req_fhdr_cnt(header.name) == count then return end
  end
  txn:set_var('txn.edited', 1)
end)

core.register_action('edit_response', { 'http-res' }, function(txn)
  for name, value in txn:get_var('txn.response_edits'):gmatch(EDIT) do
    txn.http:res_del_header(name)
    if value ~= '' then txn.http:res_add_header(name, value) end
  end
  for _, cookie in ipairs(granted(txn, 'cookies')) do txn.http:res_add_header('set-cookie', cookie) end
end)

-- Each thread notifies swarmd once per second and service.
local notified = {}

local function notify(service)
  local second = core.now().sec
  if notified[service] == second then return end
  notified[service] = second
  local socket = core.tcp()
  socket:settimeout(1)
  if socket:connect('unix@${WAKE_SOCKET}') then
    socket:send(service .. '\n')
    -- A socket that is closed at once can lose its data.
    socket:receive(1)
  end
  socket:close()
end

local function now_ms()
  local time = core.now()
  return time.sec * 1000 + time.usec // 1000
end

core.register_action('hold', { 'http-req' }, function(txn)
  local timeout_ms, service = txn:get_var('txn.hold'):match('^(%d+),(.+)$')
  local start_ms = now_ms()
  while txn.f:nbsrv() == 0 and now_ms() - start_ms < tonumber(timeout_ms) do
    if txn.sf:stopping() == '1' then
      -- After a reload, only the new worker gets the task.
      local headers = { location = { txn.sf:capture_req_uri() }, connection = { 'close' } }
      return txn:done({ status = 307, headers = headers })
    end
    pcall(notify, service)
    core.msleep(now_ms() - start_ms < 5000 and 10 or 100)
  end
end)
`;
