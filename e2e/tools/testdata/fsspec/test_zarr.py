import numpy
import zarr


def overwrite_and_read(path, shape):
    values = numpy.arange(numpy.prod(shape)).reshape(shape)
    group = zarr.open_group("s3://" + path, mode="w")
    group.create_array("t", data=values, chunks=(4,) * len(shape))
    stored = zarr.open_group("s3://" + path, mode="r")["t"]
    assert stored[:].tolist() == values.tolist()


def test_zarr_overwrites_with_other_dimensions(path):
    # The chunk c/0/0 becomes a folder, and then the folder c/0 becomes a chunk.
    for shape in (8, 8), (8, 8), (8, 8, 4), (8,):
        overwrite_and_read(path, shape)


def test_zarr_overwrites_the_granted_folder(home):
    # At the root of a bucket, s3fs would delete the bucket too.
    path = home if "/" in home else home + "/store"
    for shape in (8,), (4,):
        overwrite_and_read(path, shape)
