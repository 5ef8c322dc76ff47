package enum DiskUsage {
  /// The room that a file or a tree takes on its disk. Files that vanish meanwhile are left out.
  package static func bytes(of path: String) async throws -> Int64? {
    let arguments = ["--summarize", "--block-size=1", "--", path]
    let text = try await Program.text("du", arguments, to: "measure \(path)", tolerating: 1)
    return Int64(text.prefix(while: \.isNumber))
  }
}
