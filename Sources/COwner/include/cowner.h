// Sets the owner of the files that a privileged thread creates.
// Not here: choosing the owner (Disk's FileOwner).
#ifndef COWNER_H
#define COWNER_H

#include <stdbool.h>
#include <sys/types.h>

/// Sets the file system ids of the calling thread, and keeps its capabilities. Threads that it starts later inherit
/// both. Returns false if the thread may not use these ids.
bool co_create_files_as(uid_t user, gid_t group);

#endif
