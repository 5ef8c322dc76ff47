import ClusterModel
import SwiftProtobuf

/// The part of Go's templates that manuals and scripts use with `--format`: fields, variables, pipelines, `if`, `with`
/// and `range`. https://pkg.go.dev/text/template
struct GoTemplate {
  indirect enum Expression {
    case literal(Google_Protobuf_Value)
    /// A variable, or `.` for the current value.
    case variable(String)
    case field(of: Expression, String)
    case call(String, [Expression])
  }

  /// An expression, with the variables that get its value.
  struct Pipeline {
    var variables: [String] = []
    /// Whether the variables are new, as with `:=`.
    var declares = false
    var expression: Expression
  }

  enum Block: String { case `if`, with, range }

  enum Node {
    case text(String)
    case action(Pipeline)
    case block(Block, Pipeline, [Node], otherwise: [Node])
  }

  let nodes: [Node]

  init(_ text: String) throws {
    var parser = Parser(text)
    nodes = try parser.nodes()
    if parser.isUnclosed { throw Self.error("'{{' is not closed") }
    if !parser.pieces.isEmpty { throw Self.error("there is an {{end}} or {{else}} too many") }
  }

  static func error(_ reason: String) -> WarrenError {
    WarrenError(.invalidArgument, "--format is not valid; \(reason)")
  }

  private struct Parser {
    enum Piece {
      case text(String)
      case action([String])
    }

    private(set) var pieces: ArraySlice<Piece> = []
    private(set) var isUnclosed = false
    /// The rest of the action that is being read.
    private var words: ArraySlice<String> = []

    init(_ template: String) {
      let action = /(?s)(?:\s*\{\{-\s|\{\{)((?:"(?:[^"\\]|\\.)*"|`[^`]*`|.)*?)(?:\s-\}\}\s*|\}\})/
      let word = /(?s)"(?:[^"\\]|\\.)*"|`[^`]*`|\)[.\w]*|:=|[$.\w-]+|\S/
      var rest = template[...]
      while let match = rest.firstMatch(of: action) {
        pieces.append(.text(String(rest[..<match.range.lowerBound])))
        pieces.append(.action(match.1.matches(of: word).map { String($0.0) }))
        rest = rest[match.range.upperBound...]
      }
      pieces.append(.text(String(rest)))
      isUnclosed = rest.contains("{{")
    }

    /// Reads nodes up to the next `else` or `end`, and leaves that.
    mutating func nodes() throws -> [Node] {
      var nodes: [Node] = []
      while let piece = pieces.first {
        if case .action(let action) = piece, ["else", "end"].contains(action.first) { break }
        pieces.removeFirst()
        switch piece {
        case .text(let text): nodes.append(.text(text))
        case .action(let action): nodes.append(try node(action[...]))
        }
      }
      return nodes
    }

    private mutating func node(_ action: ArraySlice<String>) throws -> Node {
      guard let kind = action.first.flatMap(Block.init) else { return .action(try pipeline(action)) }
      let subject = try pipeline(action.dropFirst())
      let body = try nodes()
      guard case .action(let closing)? = pieces.popFirst() else { throw error("{{\(kind)}} has no {{end}}") }
      if closing == ["end"] { return .block(kind, subject, body, otherwise: []) }
      // `else if` shares the `end` of its `if`.
      if closing.count > 1 { return .block(kind, subject, body, otherwise: [try node(closing.dropFirst())]) }
      let otherwise = try nodes()
      guard case .action(["end"])? = pieces.popFirst() else { throw error("{{else}} has no {{end}}") }
      return .block(kind, subject, body, otherwise: otherwise)
    }

    private mutating func pipeline(_ action: ArraySlice<String>) throws -> Pipeline {
      let assignment = action.firstIndex { $0 == ":=" || $0 == "=" }
      words = assignment.map { action[($0 + 1)...] } ?? action
      var pipeline = Pipeline(expression: try commands())
      if let word = words.first { throw error("\(word.quoted) is not expected") }
      guard let assignment else { return pipeline }
      pipeline.variables = action[..<assignment].filter { $0 != "," }
      pipeline.declares = action[assignment] == ":="
      return pipeline
    }

    /// Reads commands that `|` joins. Each gets the value of the previous one as its last argument.
    private mutating func commands(after previous: Expression? = nil) throws -> Expression {
      var operands: [Expression] = []
      while let word = words.first, word != "|", !word.hasPrefix(")") { operands.append(try operand()) }
      guard var command = operands.first else { throw error("an action has no value") }
      let arguments = Array(operands.dropFirst()) + [previous].compactMap(\.self)
      switch command {
      case .call(let name, let own) where own.isEmpty: command = .call(name, arguments)
      case .field(_, "Label") where !arguments.isEmpty: command = .call("Label", arguments)
      default: if !arguments.isEmpty { throw error("only a function takes arguments") }
      }
      guard words.first == "|" else { return command }
      words.removeFirst()
      return try commands(after: command)
    }

    private mutating func operand() throws -> Expression {
      let word = words.removeFirst()
      if word == "(" {
        let inner = try commands()
        guard let closing = words.popFirst() else { throw error("'(' is not closed") }
        return Self.fields(closing.dropFirst(), of: inner)
      }
      if word.hasPrefix(".") { return Self.fields(word[...], of: .variable(".")) }
      if word.hasPrefix("$") {
        let name = word.prefix { $0 != "." }
        return Self.fields(word[name.endIndex...], of: .variable(String(name)))
      }
      if word.count > 1, word.hasPrefix("`") { return .literal(.init(String(word.dropFirst().dropLast()))) }
      // Go writes strings, numbers and Booleans as JSON does. `RecordFormat` has replaced the escapes for these two.
      let json = word.replacing("\n", with: "\\n").replacing("\t", with: "\\t")
      if let value = try? Google_Protobuf_Value(jsonString: json) { return .literal(value) }
      return .call(word, [])
    }

    private static func fields(_ path: Substring, of start: Expression) -> Expression {
      path.split(separator: ".").reduce(start) { .field(of: $0, String($1)) }
    }
  }
}
