// A library for LD_PRELOAD. It permanently holds each thread in which RocksDB reads a checkpoint, and
// aborts the process if static destructors run while it holds one.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static atomic_int held_threads;

// RocksDB reads manifests through C streams, which Rust does not use.
FILE *fdopen(int descriptor, const char *mode) {
    char link[64];
    char path[PATH_MAX] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/snapshots/")) {
        held_threads++;
        fprintf(stderr, "a thread is held inside RocksDB, at %s\n", path);
        for (;;) pause();
    }
    FILE *(*original)(int, const char *) = dlsym(RTLD_NEXT, "fdopen");
    return original(descriptor, mode);
}

__attribute__((destructor)) static void abort_if_held(void) {
    if (held_threads > 0) {
        fputs("static destructors ran while a thread was inside RocksDB\n", stderr);
        abort();
    }
}
