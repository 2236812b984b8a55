"""server.py SOCKET PORT: an S3 server that asks the sidecar about each request. Where it would
serve one, it prints the caller, the bucket, the key, and the approved POSIX IDs, if any. It needs clients/python/doorward.py on its path."""
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from doorward import Sidecar, SidecarError


class S3(BaseHTTPRequestHandler):
    sidecar = Sidecar(sys.argv[1])

    def do_GET(self):
        target = self.raw_requestline.split(b" ")[1]  # self.path has lost slashes at its beginning
        try:
            answer = self.sidecar.check(self.command, target, self.headers.items(), remote=self.client_address[0])
        except SidecarError:
            return self.say(503, "ServiceUnavailable")
        if not answer.allowed:
            return self.say(answer.status, answer.code)
        ids = " uid=%d gid=%d" % answer.posix if answer.posix_approved else ""
        self.say(200, "%s %s %s%s" % (answer.principal, answer.bucket, answer.key, ids))  # serve the request

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET

    def say(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode() + b"\n")


HTTPServer(("127.0.0.1", int(sys.argv[2])), S3).serve_forever()
