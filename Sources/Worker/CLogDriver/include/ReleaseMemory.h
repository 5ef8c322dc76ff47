#pragma once

/// Frees the pages that the dynamic loader has filled for the rest of Warren. Afterwards only the log driver and the C
/// library can run, and the process must end with _exit(2).
void release_unused_memory(void);
