"""ask.py SOCKET POLICY [FACT VALUE]...: checks the HTTP request on standard input as a Python server would, and prints the answer."""
import http.client
import sys

import doorward

method, target, _ = sys.stdin.buffer.readline().decode("latin-1").split(" ")
headers = http.client.parse_headers(sys.stdin.buffer).items()
body = sys.stdin.buffer.read() if method == "POST" else None
try:
    a = doorward.Sidecar(sys.argv[1]).check(method, target, headers, remote="192.0.2.1", body=body,
                                            bucket_policy=sys.argv[2], facts=zip(sys.argv[3::2], sys.argv[4::2]))
except doorward.SidecarError:
    print("error", end="")
else:
    print("%s %s %s/%s approved=%d" % ("allow" if a else "deny", a.code, a.bucket or "", a.key or "", a.posix_approved), end="")
    if a.copy_source:
        print(" from " + a.copy_source, end="")
