#pragma once

#include <stdbool.h>

/// Indexes the program's protocol conformances, so that Swift's runtime need not read all of them for each type and protocol that it is first
/// asked about (docs/adr/0010-conformance-index.md). To be called once; other threads may run meanwhile.
///
/// Returns false, and changes nothing, unless a runtime that this knows is linked into the program. Libraries with Swift in them may not be
/// loaded afterwards.
bool conformance_index_build(void);
