import Crypto
import FoundationEssentials
import OCI

/// The little that Warren reads in a Dockerfile: its bases, its arguments, and what old builders lack or drop.
/// https://docs.docker.com/reference/dockerfile/
struct Dockerfile {
  enum Feature: String {
    case heredoc = "a heredoc"
    case link = "--link"
  }

  private struct Instruction {
    let line: Int
    /// As written, with continuation lines and heredocs.
    var text = ""
    var words: [String] = []
    var hasHeredoc = false

    var keyword: String { words.first?.uppercased() ?? "" }
    var flags: ArraySlice<String> { words.dropFirst().prefix { $0.hasPrefix("--") } }
    var operands: ArraySlice<String> { words.dropFirst(1 + flags.count) }
    /// The names that an `ARG` declares.
    var names: [String] { operands.map { String($0.prefix { $0 != "=" }) } }
  }

  private let instructions: [Instruction]
  private let arguments: [String: String]
  /// The `ARG` instructions before the first `FROM`.
  private let globals: [Instruction]
  /// Their values. One that depends on the builder, such as `TARGETARCH`, is missing.
  private var globalValues: [String: String] = [:]

  /// - Parameter arguments: the values of `--build-arg`.
  init(_ text: String, arguments: [String: String]) {
    instructions = Self.split(text)
    self.arguments = arguments
    globals = instructions.prefix { $0.keyword != "FROM" }.filter { $0.keyword == "ARG" }
    for word in globals.flatMap(\.operands) {
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      let isPredefined = parts[0].wholeMatch(of: /(TARGET|BUILD)(PLATFORM|OS|ARCH|VARIANT)/) != nil
      globalValues[parts[0]] = arguments[parts[0]] ?? (parts.count == 2 ? expand(parts[1]) : isPredefined ? nil : "")
    }
  }

  /// The images that `FROM` and `COPY --from` name.
  var bases: [ImageReference] { instructions.compactMap(base) }

  var features: [(feature: Feature, line: Int)] {
    instructions.compactMap { instruction in
      if instruction.hasHeredoc { return (.heredoc, instruction.line) }
      return instruction.flags.contains { $0.wholeMatch(of: /--link(=.*)?/) != nil } ? (.link, instruction.line) : nil
    }
  }

  /// The first `RUN` that may change a volume's directory: one that follows a `VOLUME`, or names a volume of its base.
  func firstStepInVolume(ofBases volumes: [ImageReference: [String]]) -> (line: Int, volume: String)? {
    for step in instructions where step.keyword == "RUN" {
      for earlier in history(of: step) {
        if earlier.keyword == "VOLUME" { return (step.line, earlier.operands.joined(separator: " ")) }
        guard earlier.keyword == "FROM", let base = base(of: earlier) else { continue }
        if let path = volumes[base]?.first(where: { step.text.contains($0) }) { return (step.line, path) }
      }
    }
    return nil
  }

  /// The text to give Buildah or Podman, so that they build what Docker would.
  ///
  /// Bases get their full names, because distributions alias some short names to other registries than Docker Hub.
  /// Buildah's cache compares only the names of arguments (https://github.com/containers/buildah/issues/5501), and not
  /// what a step mounts. So each of these gets an `ARG` whose name depends on what the cache would miss.
  /// - Parameters:
  ///   - isLocal: whether the builder has this base under `localhost/`, as it names an image built by hand.
  ///   - content: reads a file of the context; nil for a directory.
  func forBuildah(isLocal: (String) -> Bool, content: (String) -> Data?) -> String {
    instructions.map { instruction in
      if instruction.keyword == "ARG", stage(of: instruction) != nil { return withCacheKey(instruction) }
      if instruction.keyword == "RUN" { return cacheKeys(ofMountsIn: instruction, content) + instruction.text }
      guard let (word, value) = source(of: instruction), !instruction.hasHeredoc else { return instruction.text }
      let parent = stage(named: value, before: instruction)
      // Buildah, unlike Docker, tells the names of stages apart by their case.
      let name = parent?.operands.last ?? (isLocal(value) ? nil : image(named: value, in: instruction)?.description)
      guard instruction.keyword == "FROM" else {
        return instruction.text.replacing(word, with: "--from=\(name ?? value)")
      }
      let words = ["FROM"] + instruction.flags + [name ?? value] + instruction.operands.dropFirst()
      // Docker passes a stage's arguments on to the stages that are built on it, and Buildah does not.
      let inherited = history(of: instruction).filter { $0.keyword == "ARG" }
      return words.joined(separator: " ") + "\n" + inherited.map(withCacheKey).joined()
    }.joined()
  }

  private func withCacheKey(_ argument: Instruction) -> String {
    let inherits = globals.contains { !Set($0.names).isDisjoint(with: argument.names) }
    let inputs = ([argument] + (inherits ? globals : [])).map { [$0.words, $0.names.map { arguments[$0] }] }
    return argument.text + Self.cacheKey(Data("\(inputs)".utf8))
  }

  /// A step that mounts a file runs again when that changes. One that mounts a directory or a stage always does.
  private func cacheKeys(ofMountsIn step: Instruction, _ content: (String) -> Data?) -> String {
    step.flags.filter { $0.hasPrefix("--mount=") }.compactMap { flag in
      func option(_ names: String...) -> String? {
        let pairs = flag.dropFirst("--mount=".count).split(separator: ",").map { $0.split(separator: "=") }
        return pairs.first { names.contains(String($0.first ?? "")) }?.last.map(String.init)
      }
      guard option("type") ?? "bind" == "bind" else { return nil }
      let file = option("from") == nil ? option("source", "src").flatMap(content) : nil
      return Self.cacheKey(file ?? Data(UUID().uuidString.utf8))
    }.joined()
  }

  private static func cacheKey(_ input: Data) -> String {
    "ARG WARREN_\(SHA256.hash(data: input).prefix(8).map { String($0, radix: 16) }.joined())=\n"
  }

  /// The instructions before this one in its stage, and in the stages that it is built on.
  private func history(of instruction: Instruction) -> [Instruction] {
    guard let start = instruction.keyword == "FROM" ? instruction : stage(of: instruction) else { return [] }
    let own = instructions.filter { (start.line..<instruction.line).contains($0.line) }
    guard let parent = source(of: start).flatMap({ stage(named: $0.value, before: start) }) else { return own }
    let end = instructions.drop { $0.line <= parent.line }.prefix { $0.keyword != "FROM" }.last ?? parent
    return history(of: end) + [end] + own
  }

  private func base(of instruction: Instruction) -> ImageReference? {
    source(of: instruction).flatMap { image(named: $0.value, in: instruction) }
  }

  /// The `FROM` of the stage that an instruction is in.
  private func stage(of instruction: Instruction) -> Instruction? {
    instructions.last { $0.keyword == "FROM" && $0.line < instruction.line }
  }

  private func stage(named name: String, before instruction: Instruction) -> Instruction? {
    instructions.last {
      $0.keyword == "FROM" && $0.operands.count == 3 && $0.line < instruction.line
        && $0.operands.last?.lowercased() == name.lowercased()
    }
  }

  /// The word that names the stage or image from which an instruction reads, and that name. Nil if there is none, or
  /// if only the builder can expand it.
  private func source(of instruction: Instruction) -> (word: String, value: String)? {
    if instruction.keyword == "FROM", let word = instruction.operands.first { return expand(word).map { (word, $0) } }
    guard let word = instruction.flags.first(where: { $0.hasPrefix("--from=") }), !word.contains("$") else {
      return nil
    }
    return (word, String(word.dropFirst("--from=".count)))
  }

  /// Nil if the name stands for an earlier stage, or for no image.
  private func image(named name: String, in instruction: Instruction) -> ImageReference? {
    let isStage = Int(name) != nil || stage(named: name, before: instruction) != nil
    return isStage || name == "scratch" ? nil : try? ImageReference(name)
  }

  /// Expands `$A`, `${A}` and `${A:-default}`. Nil for an unknown variable, or for any other form.
  private func expand(_ word: String) -> String? {
    let unquoted = word.wholeMatch(of: /"(.*)"/)?.1 ?? word[...]
    let expanded = unquoted.replacing(/\$(\w+)|\$\{(\w+)(?::-([^}$]*))?\}/) { match in
      let name = String(match.1 ?? match.2 ?? "")
      guard let value = globalValues[name] else { return String(match.0) }
      return value.isEmpty ? String(match.3 ?? "") : value
    }
    return expanded.contains { "$\"'\\".contains($0) } ? nil : String(expanded)
  }

  /// Splits the text so that the instructions' texts add up to it again. A comment is an instruction without words.
  private static func split(_ text: String) -> [Instruction] {
    var lines = text.trimmingPrefix("\u{FEFF}").split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }[
      ...]
    var instructions: [Instruction] = []
    while !lines.isEmpty {
      var instruction = Instruction(line: lines.startIndex + 1)
      var joined = ""
      while let line = lines.popFirst() {
        instruction.text += line + "\n"
        if line.wholeMatch(of: /\s*(#.*)?/) != nil { if joined.isEmpty { break } else { continue } }
        let continued = line.wholeMatch(of: /(.*)\\\s*/)?.1
        joined += continued ?? line
        if continued == nil { break }
      }
      instruction.words = joined.split(whereSeparator: \.isWhitespace).map(String.init)
      for match in joined.matches(of: /\s\d?<<-?\s*["']?(\w+)/) {
        guard let end = lines.firstIndex(where: { $0.drop { $0 == "\t" } == match.1 }) else { continue }
        instruction.text += lines[...end].map { $0 + "\n" }.joined()
        instruction.hasHeredoc = true
        lines = lines[(end + 1)...]
      }
      instructions.append(instruction)
    }
    return instructions
  }
}
