// heapcounter: counts allocations, and Swift retains and releases, of the process that it is preloaded into.
// A thread reads its own counts through castle_heap_counts (Bench/Engine/HeapCounter.swift). If CASTLE_HEAP_COUNTS
// names a file, the counts of all threads are kept there for other processes to read (node-allocations.py).
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { threads_max = 1024 };

// The counts of one thread, in a cache line of their own.
struct counts {
  uint64_t allocations, references, unused[6];
};

static struct counts table[threads_max] __attribute__((aligned(4096)));
static unsigned threads;
static __thread struct counts *own __attribute__((tls_model("initial-exec")));

static struct counts *counts(void) {
  if (!own) own = &table[__atomic_fetch_add(&threads, 1, __ATOMIC_RELAXED) % threads_max];
  return own;
}

__attribute__((constructor)) static void share(void) {
  const char *path = getenv("CASTLE_HEAP_COUNTS");
  if (!path) return;
  int file = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);
  if (file < 0 || ftruncate(file, sizeof table) != 0) abort();
  if (mmap(table, sizeof table, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file, 0) == MAP_FAILED) abort();
  close(file);
}

extern void *__libc_malloc(size_t);
extern void *__libc_calloc(size_t, size_t);
extern void *__libc_realloc(void *, size_t);
extern void *__libc_memalign(size_t, size_t);

void *malloc(size_t size) { counts()->allocations++; return __libc_malloc(size); }
void *calloc(size_t count, size_t size) { counts()->allocations++; return __libc_calloc(count, size); }
void *realloc(void *old, size_t size) { counts()->allocations++; return __libc_realloc(old, size); }
void *aligned_alloc(size_t alignment, size_t size) {
  counts()->allocations++;
  return __libc_memalign(alignment, size);
}
int posix_memalign(void **out, size_t alignment, size_t size) {
  counts()->allocations++;
  *out = __libc_memalign(alignment, size);
  return *out ? 0 : 12;
}

void *swift_retain(void *object) {
  static void *(*next)(void *);
  if (!next) next = (void *(*)(void *))dlsym(RTLD_NEXT, "swift_retain");
  counts()->references++;
  return next(object);
}
void swift_release(void *object) {
  static void (*next)(void *);
  if (!next) next = (void (*)(void *))dlsym(RTLD_NEXT, "swift_release");
  counts()->references++;
  next(object);
}
void *swift_bridgeObjectRetain(void *object) {
  static void *(*next)(void *);
  if (!next) next = (void *(*)(void *))dlsym(RTLD_NEXT, "swift_bridgeObjectRetain");
  counts()->references++;
  return next(object);
}
void swift_bridgeObjectRelease(void *object) {
  static void (*next)(void *);
  if (!next) next = (void (*)(void *))dlsym(RTLD_NEXT, "swift_bridgeObjectRelease");
  counts()->references++;
  next(object);
}

void castle_heap_counts(uint64_t *out) {
  out[0] = counts()->allocations;
  out[1] = counts()->references;
}
