"""The S3 client of builtinyear.sh. Usage: objects.py fill|write|describe|check_locks BUCKET..."""

import hashlib
import itertools
import os
import sys
from pathlib import Path

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

s3 = boto3.client("s3", endpoint_url="https://store-1", config=Config(retries={"max_attempts": 0}))


def fill(bucket):
    """Stores every kind of version in a new bucket with Object Lock."""
    s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
    rule = {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 30}}
    s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": rule})
    for key in ["dump", "dump", "dir/deleted", "held"]:
        s3.put_object(Bucket=bucket, Key=key, Body=os.urandom(1000), Metadata={"note": bucket * 200}, Tagging="a=b", ChecksumAlgorithm="CRC32")
    s3.delete_object(Bucket=bucket, Key="dir/deleted")
    s3.put_object_legal_hold(Bucket=bucket, Key="held", LegalHold={"Status": "ON"})
    for _ in range(2):
        Path("large").write_bytes(os.urandom(9 << 20))
        s3.upload_file("large", bucket, "large")


def write(bucket):
    """Overwrites a few keys with content of one size until the server stops, and prints each acknowledged version."""
    for key in itertools.cycle(["busy", "busy/below", "dump"]):
        body = os.urandom(1000)
        try:
            version = s3.put_object(Bucket=bucket, Key=key, Body=body, ChecksumAlgorithm="CRC32")["VersionId"]
        except ClientError as error:
            assert error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500, error
            return
        print(bucket, key, version, hashlib.sha256(body).hexdigest(), flush=True)


def describe(bucket):
    print(s3.get_bucket_versioning(Bucket=bucket)["Status"], s3.get_object_lock_configuration(Bucket=bucket)["ObjectLockConfiguration"])
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket):
        print(page["DeleteMarkers"] if "DeleteMarkers" in page else "no markers")
        for listed in page["Versions"]:
            read = s3.get_object(Bucket=bucket, Key=listed["Key"], VersionId=listed["VersionId"])
            del read["ResponseMetadata"]
            print(bucket, listed["Key"], listed["VersionId"], hashlib.sha256(read.pop("Body").read()).hexdigest())
            print(listed, read)


def check_locks(bucket):
    for listed in s3.list_object_versions(Bucket=bucket, Prefix="large")["Versions"]:
        try:
            s3.delete_object(Bucket=bucket, Key="large", VersionId=listed["VersionId"])
            sys.exit(f"a locked version was deleted: {listed}")
        except ClientError as error:
            assert "object lock" in str(error).lower(), error


for name in sys.argv[2:]:
    {"fill": fill, "write": write, "describe": describe, "check_locks": check_locks}[sys.argv[1]](name)
