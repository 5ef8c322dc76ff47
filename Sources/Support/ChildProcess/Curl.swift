/// One transfer by curl. The options are passed in a private file, because they may contain credentials.
package struct Curl: Sendable {
  private var configuration = "silent\nshow-error\ngloboff\n"
  package var environment: [String: String] = [:]

  package init(url: String) { add("url", url) }

  /// - Parameter name: a long option, without its dashes.
  package mutating func add(_ name: String, _ value: String? = nil) {
    // The escapes are documented at https://curl.se/docs/manpage.html#-K
    let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\"": "\\\"", "\n": "\\n", "\r": "\\r", "\t": "\\t"]
    let quoted = value.map { " = \"\($0.unicodeScalars.map { escapes[$0] ?? String($0) }.joined())\"" }
    configuration += "\(name)\(quoted ?? "")\n"
  }

  /// - Throws: a `WarrenError` if curl cannot run, or does not end in time.
  package func run(input: String? = nil, timeout: Duration) async throws -> ChildCommand.Exit<String> {
    let files = PrivateDirectory(for: "curl")
    defer { files.remove() }
    let path = try files.write(Array(configuration.utf8), as: "configuration")
    var command = ChildCommand("curl", ["--disable", "--config", path], input: input.map { .text($0) })
    command.environment = environment
    command.remedy = "install it with 'apt-get install curl'"
    return try await command.text(timeout: timeout, limit: 64 << 10)
  }
}
