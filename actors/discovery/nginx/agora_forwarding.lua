-- SPDX-FileCopyrightText: The Agora authors
-- SPDX-License-Identifier: Apache-2.0
--
-- The headers by which an app learns of its client.

local M = {}

-- Whether a trusted proxy sets it. Others it passes on as its client sent them.
local ADDRESS_HEADERS = {
  ["forwarded"] = false, ["client-ip"] = false, ["x-client-ip"] = false,
  ["true-client-ip"] = true, ["cf-connecting-ip"] = true,
}

-- Behind trusted proxies, nginx's realip module has made the client the peer.
---@param is_trusted boolean
local function keep_only_own_address(is_trusted)
  for name in pairs(ngx.req.get_headers(0)) do
    local is_of_proxy = ADDRESS_HEADERS[name]
    if name:find("^x%-forwarded%-") then
      is_of_proxy = name ~= "x-forwarded-for"
    end
    if is_of_proxy ~= nil and not (is_of_proxy and is_trusted) then
      ngx.req.clear_header(name)
    end
  end
  ngx.req.set_header("X-Real-IP", ngx.var.remote_addr)
end

-- $agora_trusted is "1" for a balancer in front, and undefined without any.
-- Unless $agora_strict is "0", no client may choose the address that apps see.
function M.set_headers()
  local var = ngx.var
  if var.agora_strict ~= "0" then
    keep_only_own_address(var.agora_trusted == "1")
  end
  if var.agora_trusted == "1" then
    local proto = var.http_x_forwarded_proto
    var.agora_proto = proto or var.scheme
    -- This proxy's port would not fit another's protocol.
    var.agora_port = var.http_x_forwarded_port
      or (proto and "" or var.server_port)
  elseif var.agora_trusted then
    for name in pairs(ngx.req.get_headers(0)) do
      if name == "forwarded" or name:find("^x%-forwarded%-") then
        ngx.req.clear_header(name)
      end
    end
  end
end

return M
