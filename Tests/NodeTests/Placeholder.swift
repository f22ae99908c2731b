// Placeholder: a test target needs at least one source file.
