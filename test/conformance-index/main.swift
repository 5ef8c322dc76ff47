import Foundation

protocol Marked {}
struct Plain: Marked {}
struct Conditional<Wrapped> {}
extension Conditional: Marked where Wrapped: Marked {}
struct Unique: ~Copyable {}
struct IfCopyable<Wrapped: ~Copyable> {}
extension IfCopyable: Marked where Wrapped: Copyable {}
class Base<Wrapped>: Marked {}
final class Heir: Base<Heir> {}
struct Isolated: @MainActor Marked {}
extension timespec: Marked {}

func expect(_ isTrue: Bool, _ what: String) {
  print(isTrue ? "  ok   " : "  FAIL ", what)
  if !isTrue { exit(1) }
}

func isMarked(_ value: Any) -> Bool { value is any Marked }

if CommandLine.arguments.last == "static-stdlib" {
  expect(conformance_index_build(), "the index knows this runtime")
  var found = tally()
  compare_plain_types(&found)
  let others: [Any.Type] = [
    Conditional<Plain>.self, Conditional<Int>.self, Conditional<Conditional<Heir>>.self, Conditional<Isolated>.self, IfCopyable<Int>.self,
    IfCopyable<Unique>.self, Base<Int>.self, Int?.self, [String: [Int]].self, [Plain].self, (Int, Int).self, (() -> Void).self, (any Error).self,
    Int.Type.self, NSMutableString.self, Measurement<UnitLength>.self, Any.self, AnyObject.self, (any Marked).self, (any LocalizedError).self,
    (any Error & Marked).self, (any Sendable).self,
  ]
  for type in others { compare(unsafeBitCast(type, to: UnsafeRawPointer.self), &found) }
  expect(found.wrong == 0, "it answers as the runtime does: \(found)")
  expect(found.conforming > 1000 && found.not_conforming > found.left_to_runtime, "it answers most questions")
} else {
  expect(!conformance_index_build(), "there is no index where the runtime is a library")
}
expect(isMarked(Plain()) && isMarked(Heir()) && isMarked(timespec()) && !isMarked(Conditional<Int>()), "casts work")
let elsewhere = await Task.detached { isMarked(Isolated()) || isMarked(Conditional<Isolated>()) }.value
expect(isMarked(Isolated()) && !elsewhere, "an isolated conformance counts on its actor only")
