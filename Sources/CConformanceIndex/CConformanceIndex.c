// The layouts are those of Swift's ABI: https://github.com/swiftlang/swift/blob/main/docs/ABI/TypeMetadata.rst
#include "CConformanceIndex.h"

#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>

// Null unless it is in the program itself.
#define LINKED_IN __attribute__((weak, visibility("hidden")))

// An offset from its own address.
typedef int32_t relative_pointer;

struct conformance {
  relative_pointer protocol, type, witness_table;
  uint32_t flags;
};

struct type_descriptor {
  uint32_t flags;
  relative_pointer parent, name, accessor, fields;
  // Only a class has it.
  relative_pointer superclass;
};

// swift::ConformanceExecutionContext, with room for it to grow.
struct isolation {
  const void *global_actor, *rest[7];
};

enum {
  conformance_type_is_indirect = 1 << 3,
  descriptor_kind = 0x1f,
  descriptor_kind_class = 16,
  descriptor_is_unique = 1 << 6,
  metadata_kind_existential = 0x303,
};

extern const relative_pointer __start_swift5_protocol_conformances[] LINKED_IN, __stop_swift5_protocol_conformances[] LINKED_IN;

__attribute__((swiftcall)) const struct type_descriptor *swift_getTypeContextDescriptor(const void *type);

extern const char error_protocol __asm__("$ss5ErrorMp");

// What the runtime does with a conformance that it has found. The name has the signature in it: with another one there is no index.
LINKED_IN const void *witness_table(const struct conformance *, const void *type, struct isolation *) __asm__(
    "_ZNK5swift35TargetProtocolConformanceDescriptorINS_9InProcessEE15getWitnessTableEPKNS_14TargetMetadataIS1_EERNS_27ConformanceExecutionContextE");

// A hash table with linear probing, at most half full, of the numbers of conformances. They count from 1; 0 is a free slot.
static const uint16_t *_Atomic index_slots;
static size_t slot_mask;

static const void *resolve(const relative_pointer *pointer, bool is_indirect) {
  const void *target = (const char *)pointer + (*pointer & ~1);
  return is_indirect ? *(const void *const *)target : target;
}

static const struct conformance *numbered(size_t number) { return resolve(&__start_swift5_protocol_conformances[number - 1], false); }
static const void *protocol_of(const struct conformance *record) { return resolve(&record->protocol, record->protocol & 1); }
static const void *type_of(const struct conformance *record) { return resolve(&record->type, record->flags & conformance_type_is_indirect); }

static size_t first_slot(const void *descriptor, const void *protocol) {
  return ((uint64_t)(uintptr_t)descriptor * 0x9e3779b97f4a7c15 + (uint64_t)(uintptr_t)protocol * 0xc2b2ae3d27d4eb4f) >> 40 & slot_mask;
}

bool conformance_index_build(void) {
  size_t count = __stop_swift5_protocol_conformances - __start_swift5_protocol_conformances;
  if (witness_table == NULL || count == 0 || count > UINT16_MAX) return false;
  while (slot_mask < 2 * count) slot_mask = slot_mask << 1 | 1;
  uint16_t *slots = calloc(slot_mask + 1, sizeof *slots);
  if (slots == NULL) return false;
  // Of two for the same type and protocol the earlier one is found, as by the runtime.
  for (size_t number = 1; number <= count; number++) {
    size_t slot = first_slot(type_of(numbered(number)), protocol_of(numbered(number)));
    while (slots[slot] != 0) slot = (slot + 1) & slot_mask;
    slots[slot] = number;
  }
  atomic_store_explicit(&index_slots, slots, memory_order_release);
  return true;
}

static const struct conformance *find(const uint16_t *slots, const void *descriptor, const void *protocol) {
  for (size_t slot = first_slot(descriptor, protocol); slots[slot] != 0; slot = (slot + 1) & slot_mask) {
    const struct conformance *record = numbered(slots[slot]);
    if (type_of(record) == descriptor && protocol_of(record) == protocol) return record;
  }
  return NULL;
}

// False when the question is left to the runtime. Else `table` is the answer: null when the type does not conform.
static bool look_up(const void *type, const void *protocol, const void **table) {
  const uint16_t *slots = atomic_load_explicit(&index_slots, memory_order_acquire);
  if (slots == NULL) return false;
  // Of the types that stand for any value of some protocols, only `any Error` conforms to one: to its own.
  if (*(const uintptr_t *)type == metadata_kind_existential && protocol != &error_protocol) {
    *table = NULL;
    return true;
  }
  const struct type_descriptor *descriptor = swift_getTypeContextDescriptor(type);
  // Tuples and the like have none, and a type of C has one in each module that uses it.
  if (descriptor == NULL || !(descriptor->flags & descriptor_is_unique)) return false;
  const struct conformance *record = find(slots, descriptor, protocol);
  if (record == NULL) {
    *table = NULL;
    return (descriptor->flags & descriptor_kind) != descriptor_kind_class || descriptor->superclass == 0;
  }
  struct isolation isolation = {0};
  *table = witness_table(record, type, &isolation);
  return *table != NULL && isolation.global_actor == NULL;
}

// With --wrap=NAME the linker leads calls of NAME to __wrap_NAME, and those of __real_NAME to NAME.
__attribute__((weak)) const void *__real_swift_conformsToProtocol(const void *, const void *);
__attribute__((weak)) const void *__real_swift_conformsToProtocolCommon(const void *, const void *);
__attribute__((weak)) const void *__real_swift_conformsToProtocolWithExecutionContext(const void *, const void *, void *);

const void *__wrap_swift_conformsToProtocol(const void *type, const void *protocol) {
  const void *table;
  return look_up(type, protocol, &table) ? table : __real_swift_conformsToProtocol(type, protocol);
}

const void *__wrap_swift_conformsToProtocolCommon(const void *type, const void *protocol) {
  const void *table;
  return look_up(type, protocol, &table) ? table : __real_swift_conformsToProtocolCommon(type, protocol);
}

const void *__wrap_swift_conformsToProtocolWithExecutionContext(const void *type, const void *protocol, void *context) {
  const void *table;
  return look_up(type, protocol, &table) ? table : __real_swift_conformsToProtocolWithExecutionContext(type, protocol, context);
}
