import fsspec
import s3fs


def test_head_requests_to_presigned_urls_do_not_lock_the_key(path):
    s3 = s3fs.S3FileSystem()
    files = {f"{path}/{number}": b"rows" for number in range(48)}
    s3.pipe(files)
    urls = [s3.url(name) for name in files]

    # fsspec tries HEAD, for which the signature is wrong, and then GET.
    assert fsspec.filesystem("http", encoded=True).sizes(urls) == [4] * len(files)
    assert s3.cat(list(files)) == files
