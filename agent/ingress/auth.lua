-- What HAProxy's rules cannot do: the password hashes that crypt(3) lacks, and forward auth (route-rules.ts).
-- Arguments are hexadecimal. Each action only sets a variable on success, and a rule refuses requests without it.

local function unhex(text)
  return (text:gsub('..', function(pair) return string.char(tonumber(pair, 16)) end))
end

local alphabet = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

-- Apache's variant of the MD5-based crypt, which htpasswd writes by default.
local function apr1(md5, password, salt)
  local mixed = md5(password .. salt .. password)
  local text = password .. '$apr1$' .. salt .. mixed:rep(#password // 16 + 1):sub(1, #password)
  local bits = #password
  while bits > 0 do
    text = text .. (bits & 1 == 1 and '\0' or password:sub(1, 1))
    bits = bits >> 1
  end
  local sum = md5(text)
  for round = 0, 999 do
    local middle = (round % 3 > 0 and salt or '') .. (round % 7 > 0 and password or '')
    sum = md5(round % 2 == 1 and password .. middle .. sum or sum .. middle .. password)
  end
  local encoded = ''
  for _, group in ipairs({ { 1, 7, 13 }, { 2, 8, 14 }, { 3, 9, 15 }, { 4, 10, 16 }, { 5, 11, 6 }, { 12 } }) do
    local value = 0
    for _, at in ipairs(group) do value = value << 8 | sum:byte(at) end
    for _ = 0, #group do
      encoded = encoded .. alphabet:sub((value & 63) + 1, (value & 63) + 1)
      value = value >> 6
    end
  end
  return '$apr1$' .. salt .. '$' .. encoded
end

core.register_action('verify_password', { 'http-req' }, function(txn, encoded)
  local hash, password = unhex(encoded), txn.f:http_auth_pass()
  if password == nil or #password > 256 then return end
  local function md5(text) return txn.c:digest(text, 'md5') end
  local salt = hash:match('^%$apr1%$([^$]+)')
  local computed = salt and apr1(md5, password, salt) or '{SHA}' .. txn.c:base64(txn.c:sha1(password))
  -- Digests are compared, so that the time of the comparison says nothing about the hash.
  if txn.c:sha1(computed) == txn.c:sha1(hash) then txn:set_var('txn.logged_in', true) end
end, 1)

local not_passed = {
  ['connection'] = true, ['content-length'] = true, ['expect'] = true, ['host'] = true, ['keep-alive'] = true,
  ['te'] = true, ['transfer-encoding'] = true, ['upgrade'] = true,
}

-- HAProxy numbers the values of a header from 0.
local function list(values)
  local all = {}
  for at = 0, #values do all[#all + 1] = values[at] end
  return all
end

core.register_action('forward_auth', { 'http-req' }, function(txn, backend, url, names)
  -- Many frameworks read '_', '.' or any other punctuation in the name of a header as '-'.
  local copied = {}
  for name in unhex(names):gmatch('%S+') do copied[name:gsub('%W', '-')] = name end
  local headers = {}
  for name, values in pairs(txn.http:req_get_headers()) do
    if copied[name:gsub('%W', '-')] then
      txn.http:req_del_header(name)
    elseif not not_passed[name] then
      headers[name] = list(values)
    end
  end
  headers['x-forwarded-method'] = { txn.f:method() }
  headers['x-forwarded-uri'] = { txn.f:pathq() }
  -- Not what a balancer in front has passed on: the server must decide about the name that was routed.
  headers['x-forwarded-host'] = { txn.f:req_fhdr('host') }
  headers['x-tessera-backend'] = { backend }

  local answer = core.httpclient():get({
    url = unhex(url), headers = headers, dst = txn:get_var('proc.auth_socket'), timeout = 20000,
  })
  if answer == nil or (answer.status or 0) < 200 then return end
  -- The frontend has dropped a large body (config.ts).
  local cut = answer.headers['x-tessera-status']
  answer.headers['x-tessera-status'] = nil
  local status = cut and tonumber(cut[0]) or answer.status
  if status < 300 then
    for _, name in pairs(copied) do
      for _, value in ipairs(list(answer.headers[name] or {})) do txn.http:req_add_header(name, value) end
    end
    txn:set_var('txn.admitted', true)
    return
  end
  local reply = txn:reply({ status = status })
  for name, values in pairs(answer.headers) do
    if not not_passed[name] and not (cut and name == 'content-encoding') then
      for _, value in ipairs(list(values)) do reply:add_header(name, value) end
    end
  end
  if txn.f:method() ~= 'HEAD' then reply:set_body(answer.body or '') end
  txn:done(reply)
end, 3)
