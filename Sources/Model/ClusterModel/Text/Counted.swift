/// A number with its noun in the singular or plural: `1 task`, `2 tasks`.
package func counted(_ number: some BinaryInteger, _ noun: String) -> String {
  "\(number) \(noun)\(number == 1 ? "" : "s")"
}
