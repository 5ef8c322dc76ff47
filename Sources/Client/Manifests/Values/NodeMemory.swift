/// Parses a node's `--memory`. A number without a unit means GiB.
package enum NodeMemory {
  package static func parse(_ text: String) throws -> Int64 {
    try ByteSize.parse(text.allSatisfy { $0.isNumber || $0 == "." } ? text + "GiB" : text)
  }
}
