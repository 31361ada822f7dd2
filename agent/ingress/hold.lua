-- Waits until the request's backend has a task, for at most its service's time or else the given one (hold-rules.ts).

local function milliseconds()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

core.register_action('hold', { 'http-req' }, function(txn, wait_ms)
  local own_ms = txn:get_var('txn.hold'):match('^[^+]*%+[^+]*%+(%d+)$')
  local backend, deadline = txn:get_var('txn.backend'), milliseconds() + tonumber(own_ms or wait_ms)
  while txn.c:nbsrv(backend) == 0 and txn.f:stopping() == 0 and milliseconds() < deadline do
    -- However many requests wait, all together look at most 5,000 times a second.
    core.msleep(10 + txn.f:fe_conn() // 5)
    -- After the gap of an update, about 50 a second go on. All at once would overflow a short listen queue.
    if own_ms and txn.c:nbsrv(backend) > 0 then
      -- Never 0: HAProxy 3.4 then loops until its watchdog ends it.
      core.msleep(math.random(1, math.min(20 * txn.f:fe_conn(), 15000)))
    end
  end
end, 1)
