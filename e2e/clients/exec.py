"""Runs under `doorward exec --renew` for the folder 42/. Uses one client until after its first session has expired, and prints its keys."""

import sys
import time
import urllib.request

import boto3
from botocore.exceptions import ClientError

session = boto3.Session()
client = session.client("s3", endpoint_url=sys.argv[1])
for pause in (0, 5):
    time.sleep(pause)
    client.put_object(Bucket="photos", Key="42/a", Body=b"checkpoint")
    print(session.get_credentials().access_key)
url = client.generate_presigned_url("get_object", {"Bucket": "photos", "Key": "42/a"})
assert "X-Amz-Signature" in url and urllib.request.urlopen(url).read() == b"checkpoint"
try:
    client.put_object(Bucket="photos", Key="43/a", Body=b"outside")
except ClientError as denied:
    print(denied.response["Error"]["Code"])
