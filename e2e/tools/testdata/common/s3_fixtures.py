"""Fixtures for all tools. The harness sets BUCKET, and FOLDER, which is empty or ends with a slash."""

import os
import pathlib
import random
import uuid

import pytest


@pytest.fixture
def bucket():
    return os.environ["BUCKET"]


@pytest.fixture
def home(bucket):
    """The bucket and the application's folder, without a final slash."""
    return f"{bucket}/{os.environ['FOLDER']}".rstrip("/")


@pytest.fixture
def folder():
    """A new folder for one test, without a final slash."""
    return os.environ["FOLDER"] + uuid.uuid4().hex


@pytest.fixture
def path(bucket, folder):
    return f"{bucket}/{folder}"


@pytest.fixture(scope="session")
def samples():
    """Contents by name: names that need escaping, an empty file, and a file of several parts."""
    names = pathlib.Path(__file__).with_name("names.txt").read_text().splitlines()
    files = {name: name.encode() for name in names}
    files["empty"] = b""
    files["large"] = random.Random(1).randbytes(17_000_001)
    return files
