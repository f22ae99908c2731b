// Access to the files in web/, which are embedded in the binary.
// Not here: serving them (Node/Server/Web).
#ifndef CWEB_H
#define CWEB_H

#include <stddef.h>

/// An embedded file: its path relative to web/, and its contents.
typedef struct {
  const char *name;
  const unsigned char *bytes;
  size_t count;
} cweb_file;

/// Returns the number of embedded files.
size_t cweb_count(void);

/// Returns the file at a zero-based index, or NULL if the index is out of range.
const cweb_file *cweb_at(size_t number);

#endif
