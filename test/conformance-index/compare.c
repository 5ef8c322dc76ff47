#include "compare.h"

#include "CConformanceIndex.c"

extern const relative_pointer __start_swift5_protocols[], __stop_swift5_protocols[];
extern const relative_pointer __start_swift5_type_metadata[], __stop_swift5_type_metadata[];

enum { descriptor_is_generic = 1 << 7 };

void compare(const void *type, struct tally *tally) {
  for (const relative_pointer *record = __start_swift5_protocols; record < __stop_swift5_protocols; record++) {
    const void *protocol = resolve(record, *record & 1), *table;
    // Else the index would answer what the runtime asks on its way.
    const uint16_t *slots = atomic_exchange(&index_slots, NULL);
    const void *expected = __real_swift_conformsToProtocol(type, protocol);
    index_slots = slots;
    if (!look_up(type, protocol, &table)) {
      tally->left_to_runtime++;
    } else if (table != expected) {
      tally->wrong++;
    } else if (table != NULL) {
      tally->conforming++;
    } else {
      tally->not_conforming++;
    }
  }
}

void compare_plain_types(struct tally *tally) {
  for (const relative_pointer *record = __start_swift5_type_metadata; record < __stop_swift5_type_metadata; record++) {
    const struct type_descriptor *descriptor = resolve(record, *record & 1);
    int kind = descriptor->flags & descriptor_kind;
    if (kind < descriptor_kind_class || descriptor->flags & descriptor_is_generic || descriptor->accessor == 0) continue;
    __attribute__((swiftcall)) const void *(*metadata)(size_t request) = (void *)((const char *)&descriptor->accessor + descriptor->accessor);
    compare(metadata(0), tally);
  }
}
