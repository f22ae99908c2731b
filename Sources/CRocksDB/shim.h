#include <rocksdb/c.h>
#include <lz4.h>
