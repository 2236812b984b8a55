"""Reads an object twice with one client of the default session, and prints the access key of each request."""

from datetime import datetime, timedelta, timezone
from typing import Any

import boto3
from botocore.config import Config


def print_key(request: Any, **_: object) -> None:
    print(request.headers["Authorization"].decode().split("Credential=")[1].split("/")[0])


client = boto3.client("s3", config=Config(s3={"addressing_style": "path"}))
client.meta.events.register("before-send.s3", print_key)
for _ in range(2):
    assert client.get_object(Bucket="renewal", Key="key")["Body"].read() == b"content"
    # boto3 renews a session of 15 minutes in its last five.
    client._request_signer._credentials._time_fetcher = lambda: datetime.now(timezone.utc) + timedelta(minutes=11)
