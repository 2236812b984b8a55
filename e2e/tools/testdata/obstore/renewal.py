"""Runs under `doorward exec --renew` for the folder 42/, and uses one store until after its first session has expired."""

import datetime
import os
import time
import urllib.parse

import obstore
import pytest
from obstore.exceptions import PermissionDeniedError

store = obstore.store.S3Store(
    os.environ["BUCKET"], endpoint=os.environ["AWS_ENDPOINT_URL_S3"], metadata_endpoint=os.environ["AWS_METADATA_ENDPOINT"]
)


def find_key() -> str:
    url = obstore.sign(store, "GET", "42/a", datetime.timedelta(minutes=1))
    return urllib.parse.parse_qs(urllib.parse.urlsplit(url).query)["X-Amz-Credential"][0].split("/")[0]


store.put("42/a", b"checkpoint")
first = find_key()
time.sleep(5)
assert store.get("42/a").bytes() == b"checkpoint"
assert first.startswith("ASIA") and find_key() != first
with pytest.raises(PermissionDeniedError):
    store.put("43/a", b"outside")
print("renewed", first)
