"""Tests of doorward.py, against bytes and, if DOORWARD_SOCKET names one, against a
sidecar that knows the questions in DOORWARD_QUESTION."""

import concurrent.futures
import json
import os
import pathlib
import pathlib
import re
import signal
import socket
import struct
import tempfile
import threading
import unittest

import doorward

GOLDEN = pathlib.Path(__file__).parents[2] / "sidecar" / "protocol" / "testdata" / "v1"


def golden(name):
    text = (GOLDEN / (name + ".hex")).read_text()
    rows = [re.match(r"[0-9a-f]{8}  ([0-9a-f ]+?)  \|", line) for line in text.splitlines()]
    return b"".join(bytes.fromhex(row.group(1)) for row in rows if row)


class Bytes(unittest.TestCase):
    def test_a_question_has_the_golden_bytes(self):
        got = doorward.encode_check(
            "GET", "/bkt/a%20b?acl", [("Host", "s3.example"), ("x-amz-date", "20260102T030405Z")],
            remote="192.0.2.1:4711", tls=13, min_index=7, body_sum=b"\xab" * 32, body=b"<Delete/>",
            bucket_account="000000000000", bucket_policy='{"Statement":[]}',
            facts=[("s3:ExistingObjectTag/class", "secret")])
        self.assertEqual(got, golden("check")[12:])

    def test_a_question_about_each_object_has_the_golden_bytes(self):
        got = doorward.encode_check(
            "POST", "/bkt?delete", [("Host", "s3.example")], remote="192.0.2.1", each=True,
            body=b"<Delete><Object><Key>k</Key></Object></Delete>", facts=[("s3:if-match", "e")])
        self.assertEqual(got, golden("check-each")[12:])
        (a,) = doorward._answers(golden("answer-each")[12:], 1)
        self.assertEqual((a.each, a.allowed, a.resource), (True, True, "arn:aws:s3:::bkt/k"))

    def test_a_question_about_a_copy_has_the_golden_bytes(self):
        got = doorward.encode_check(
            "PUT", "/inbox/b", [("Host", "s3.example"), ("x-amz-copy-source", "vault/a")], remote="192.0.2.1",
            bucket_account="000000000000", buckets=[("vault", "111111111111", '{"Statement":[]}'), ("other", "", "")])
        self.assertEqual(got, golden("check-copy")[12:])

    def test_the_golden_answer_is_read(self):
        (a,) = doorward._answers(golden("answer")[12:], 1)
        self.assertEqual((a.decision, a.allowed, a.status, a.code), (doorward.DENY, False, 403, "AccessDenied"))
        self.assertEqual((a.index, a.staleness, a.posix), (41, 12, (1000, 100)))
        self.assertEqual((a.user, a.policy, a.needs), ("alice", "readonly", "s3:ExistingObjectTag/*"))

    def test_every_truncation_is_an_error(self):
        body = golden("answer")[12:]
        for cut in range(len(body)):
            with self.assertRaises((IndexError, doorward.struct.error)):
                list(doorward._answers(body[:cut], 1))

    def test_the_package_has_the_version_of_the_release(self):
        here = pathlib.Path(__file__).parent
        version = (here.parents[1] / "internal" / "version" / "VERSION").read_text().strip()
        self.assertIn('version = "%s"' % version, (here / "pyproject.toml").read_text())

    def test_a_sidecar_that_is_not_there_allows_nothing(self):
        with self.assertRaises(doorward.SidecarError):
            doorward.Sidecar("/nonexistent").check("GET", "/", [])


class Fake:
    """A sidecar that allows what is below /public/, and repeats what it was asked about."""

    def __init__(self, path: str) -> None:
        self.path, self.connections = path, 0
        self.late: set[str] = set()  # targets whose answer ends in the middle
        self._server = socket.socket(socket.AF_UNIX)
        self._server.bind(path)
        self._server.listen()
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            connection, _ = self._server.accept()
            self.connections += 1
            threading.Thread(target=self._answer, args=(connection,), daemon=True).start()

    def _answer(self, connection: socket.socket) -> None:
        while header := connection.recv(12, socket.MSG_WAITALL):
            length, kind, _, items, ident = struct.unpack(">IBBHI", header)
            body = connection.recv(length, socket.MSG_WAITALL)
            answer = b""
            if kind == doorward.CHECK:
                method, at = doorward._text(body, 4 + 42)
                target, _ = doorward._text(body, at)
                decision = doorward.ALLOW if target.startswith("/public/") else doorward.DENY
                answer = struct.pack(">BBHQIII", decision, 0, 200, 0, 0, 0, 0) + b"\0\0" * 8 + doorward._string(target)
                answer = struct.pack(">I", len(answer)) + answer
            frame = struct.pack(">IBBHI", len(answer), kind | 0x80, 0, items, ident) + answer
            connection.sendall(frame[:20] if kind == doorward.CHECK and target in self.late else frame)


class Shared(unittest.TestCase):
    """Whoever shares a Sidecar gets the answers to its own questions."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.fake = Fake(folder.name + "/sock")
        self.sidecar = doorward.Sidecar(self.fake.path)
        self.addCleanup(self.sidecar.close)

    def wrong(self, who: str) -> int:
        """Counts the answers that are to others' questions."""
        targets = ["/%s/%s/%d" % ("public" if n % 2 else "secret", who, n) for n in range(200)]
        answers = [(target, self.sidecar.check("GET", target, [])) for target in targets]
        return sum(a.resource != target or a.allowed != target.startswith("/public/") for target, a in answers)

    def test_the_socket_can_be_a_path(self) -> None:
        with doorward.Sidecar(pathlib.Path(self.fake.path)) as sidecar:
            self.assertTrue(sidecar.check("GET", "/public/a", []))

    def test_by_threads(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertEqual(list(pool.map(self.wrong, "abcd")), [0] * 4)

    def test_by_forks(self) -> None:
        self.sidecar.check("GET", "/public/first", [])
        child = os.fork()
        if child == 0:
            status = 99
            try:
                status = self.wrong("child")
            finally:
                os._exit(min(status, 99))
        self.assertEqual(self.wrong("parent"), 0)
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 0)

    def test_only_an_allow_is_true(self):
        self.assertEqual([bool(self.sidecar.check("GET", t, [])) for t in ("/public/a", "/secret/a")], [True, False])

    def test_a_timeout_is_not_repeated(self):
        self.fake.late.add("/public/slow")
        with self.assertRaises(doorward.SidecarError), doorward.Sidecar(self.fake.path, timeout=1.0) as sidecar:
            sidecar.check("GET", "/public/slow", [])
        self.assertEqual(self.fake.connections, 1)

    def test_after_a_signal_in_the_middle_of_an_answer(self) -> None:
        class Late(BaseException):
            """What a server's own time limit throws."""

        def end(*_: object) -> None:
            raise Late

        self.fake.late.add("/secret/slow")
        before = signal.signal(signal.SIGALRM, end)
        self.addCleanup(signal.signal, signal.SIGALRM, before)
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        with self.assertRaises(Late):
            self.sidecar.check("GET", "/secret/slow", [])
        self.assertEqual(self.wrong("next"), 0)
        self.assertEqual(self.fake.connections, 2)


@unittest.skipUnless(os.environ.get("DOORWARD_SOCKET"), "DOORWARD_SOCKET names no sidecar")
class Live(unittest.TestCase):
    def test_a_sidecar_answers(self):
        question = json.loads(os.environ["DOORWARD_QUESTION"])
        with doorward.Sidecar(os.environ["DOORWARD_SOCKET"]) as sidecar:
            for _ in range(3):
                a = sidecar.check("GET", question["target"], [tuple(h) for h in question["headers"]], remote="192.0.2.1")
                self.assertTrue(a.allowed, a)
                self.assertEqual(a.user, "alice")
            refused = sidecar.check_each("POST", "/bucket?delete", [("Host", "s3.example")], b"<Delete/>")
            self.assertEqual([(a.each, a.allowed) for a in refused], [(False, False)])
            denied = sidecar.check("GET", question["target"], [("Host", "s3.example")])
            self.assertEqual((denied.allowed, denied.code), (False, "AccessDenied"))


if __name__ == "__main__":
    unittest.main()
