#include "../../Sources/CConformanceIndex/include/CConformanceIndex.h"

/// Of pairs of a type and a protocol.
struct tally {
  long conforming, not_conforming, left_to_runtime, wrong;
};

/// Asks the index and the runtime whether the type conforms, for each protocol of the program.
void compare(const void *type, struct tally *tally);

/// The same for each type of the program that is not generic.
void compare_plain_types(struct tally *tally);
