"""obstore, which wraps Rust's object_store, configured by the printed .env file."""

import datetime
import os
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import obstore
import pytest
from obstore.exceptions import AlreadyExistsError, PreconditionError


@pytest.fixture
def store(bucket, folder):
    return obstore.store.S3Store(bucket, prefix=folder, endpoint=os.environ["AWS_ENDPOINT_URL_S3"])


def read(store, name):
    return bytes(store.get(name).bytes())


def test_files_are_written_renamed_and_deleted(store, samples):
    for name, content in samples.items():
        store.put("draft", content)
        store.rename("draft", name)
        assert read(store, name) == content
    assert bytes(store.get_range("large", start=7, end=70)) == samples["large"][7:70]
    assert {item["path"] for item in store.list().collect()} == set(samples)
    store.delete(list(samples))
    assert store.list().collect() == []


def test_a_lock_file_has_one_holder(store):
    store.put("lock", b"first", mode="create")
    with pytest.raises(AlreadyExistsError):
        store.put("lock", b"second", mode="create")
    store.delete("lock")
    store.put("lock", b"third", mode="create")
    assert read(store, "lock") == b"third"


def test_conditional_writes_lose_no_update(store):
    def try_to_increment(_):
        response = store.get("counter")
        condition = {"e_tag": response.meta["e_tag"]}
        value = int(bytes(response.bytes()))
        try:
            store.put("counter", b"%d" % (value + 1), mode=condition)
        except PreconditionError:
            return False
        return True

    store.put("counter", b"0")
    with ThreadPoolExecutor(6) as pool:
        increments = sum(pool.map(try_to_increment, range(120)))
    assert increments >= 120 / 6  # a success defeats at most the attempts of the other threads
    assert int(read(store, "counter")) == increments


def test_a_presigned_url_works(store):
    store.put("a b", b"rows")
    url = obstore.sign(store, "GET", "a b", datetime.timedelta(hours=1))
    assert urllib.request.urlopen(url).read() == b"rows"
