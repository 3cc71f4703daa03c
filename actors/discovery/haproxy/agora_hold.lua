-- SPDX-FileCopyrightText: The Agora authors
-- SPDX-License-Identifier: Apache-2.0
--
-- Holds requests in HAProxy while their backend has no server. The rules that
-- call it, and the sender of its commands, are in request_holder.cpp.
-- luacheck: read globals core

local HOLD_SECONDS = 60
local HELD_LIMIT = 1500
local MARK_SECONDS = 3

-- By backend: whether a request has waited, and until when it counts as asleep.
local has_waited, asleep_until = {}, {}
-- By backend, in an old worker: the address and port of an instance.
local destinations = {}

-- In an old worker of HAProxy 2.6, nbsrv is always 0.
---@param txn table
---@param name string
local function has_server(txn, name)
  if txn.sf:stopping() == "0" then return txn.f:nbsrv(name) > 0 end
  local stats = core.backends[name]:get_stats()
  return stats.act + stats.bck > 0
end

---@param txn table
---@param name string
local function hold(txn, name)
  local began = core.now().sec
  while not has_server(txn, name) and core.now().sec < began + HOLD_SECONDS do
    if txn:get_var("txn.probe") and core.now().sec < (asleep_until[name] or 0)
    then
      return txn:set_var("txn.asleep", 1)
    end
    has_waited[name] = true
    -- Many requests poll less often, which also spreads their arrival.
    core.msleep(5 + math.random(0, math.floor(txn.f:be_conn(name) / 2)))
  end
end

core.register_action("agora-hold", { "tcp-req", "http-req" }, function(txn)
  local name = txn.f:be_name()
  if txn.f:be_conn(name) <= HELD_LIMIT then hold(txn, name) end
  for key, value in pairs(destinations[name] or {}) do
    txn:set_var("txn.spare_" .. key, value)
  end
end)

core.register_cli({ "agora-asleep" }, "agora-asleep BACKEND...",
  function(_, _, ...)
    for _, name in ipairs({ ... }) do
      asleep_until[name] = core.now().sec + MARK_SECONDS
    end
  end)

-- After a reload, the old worker refuses HAProxy's own commands for servers.
-- HAProxy 3.0 ignores set_addr there too, so each request carries the address.
core.register_cli({ "agora-release" }, "agora-release BACKEND ADDRESS PORT",
  function(_, _, name, address, port)
    if not has_waited[name] then return end
    has_waited[name] = nil
    destinations[name] = { address = address, port = port }
    core.backends[name].servers["agora-spare"]:set_ready()
  end)
