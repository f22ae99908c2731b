#define _GNU_SOURCE
#include "cowner.h"

#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

bool co_create_files_as(uid_t user, gid_t group) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct held[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, held) != 0) return false;
    setfsuid(user);
    // The call reports no error. With an invalid id, it returns the current one.
    if ((uid_t)setfsuid((uid_t)-1) != user) return false;
    setfsgid(group);
    // The kernel has just disabled the capabilities with which root reads its own backups and credentials.
    return syscall(SYS_capset, &header, held) == 0;
}
