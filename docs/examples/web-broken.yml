# A version of web.json that passes its health check, and fails 30 % of requests.
id: /web
cmd: |
  exec python3 -c '
  import http.server, os, random
  class Handler(http.server.BaseHTTPRequestHandler):
      def do_GET(self):
          fails = self.path != "/health" and random.random() < 0.3
          self.send_response(500 if fails else 200)
          self.send_header("Content-Length", "0")
          self.end_headers()
  address = "127.0.0.1", int(os.environ["PORT0"])
  http.server.ThreadingHTTPServer(address, Handler).serve_forever()'
instances: 2
cpus: 0.1
mem: 32
labels: {HAPROXY_0_VHOST: web.example}
healthChecks: [{protocol: HTTP, path: /health, intervalSeconds: 2}]
canary: {steps: [{percent: 5, seconds: 60}, {percent: 50, seconds: 60}]}
