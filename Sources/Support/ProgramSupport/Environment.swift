import Glibc

/// Reads environment variables, and treats an empty value as unset. Tests can supply their own lookup.
package struct Environment: Sendable {
  let lookup: @Sendable (String) -> String?

  package static let process = Environment { name in
    guard let value = getenv(name).map({ String(cString: $0) }), !value.isEmpty else { return nil }
    return value
  }

  package subscript(name: String) -> String? { lookup(name) }
}
