"""Uploads a key with the default credentials of boto3 or obstore. Usage: put.py LIBRARY KEY"""

import os
import sys


def put_with_boto3(endpoint: str, key: str) -> None:
    import boto3

    boto3.client("s3", endpoint_url=endpoint).put_object(Bucket="photos", Key=key, Body=b"checkpoint")


def put_with_obstore(endpoint: str, key: str) -> None:
    from obstore.store import S3Store

    # obstore ignores AWS_EC2_METADATA_DISABLED.
    store = S3Store("photos", endpoint=endpoint, metadata_endpoint=os.environ["AWS_METADATA_ENDPOINT"])
    store.put(key, b"checkpoint")


{"boto3": put_with_boto3, "obstore": put_with_obstore}[sys.argv[1]](os.environ["AWS_ENDPOINT_URL"], sys.argv[2])
