import ClusterModel
import CommandKit
import SwiftProtobuf

extension GoTemplate {
  /// The functions of Go's templates and of Docker. Each refuses arguments of a type for which Go has no answer.
  enum Functions {
    static func call(_ name: String, _ arguments: [Operand]) throws -> Operand {
      let values = arguments.map(\.value)
      let texts = arguments.map(\.text)
      if ["lower", "upper", "split"].contains(name), arguments.contains(where: { $0.scalarType != .text }) {
        throw error("\(name) needs text")
      }
      switch (name, arguments.count) {
      case ("json", 1): return Operand(printed: try Output.json(values[0]))
      case ("eq", 2...): return Operand(.init(try arguments.dropFirst().contains { try isEqual(arguments[0], $0) }))
      case ("ne", 2): return Operand(.init(try !isEqual(arguments[0], arguments[1])))
      case ("lt", 2): return Operand(.init(try isLess(arguments[0], arguments[1])))
      case ("gt", 2): return Operand(.init(try isLess(arguments[1], arguments[0])))
      case ("le", 2): return Operand(.init(try !isLess(arguments[1], arguments[0])))
      case ("ge", 2): return Operand(.init(try !isLess(arguments[0], arguments[1])))
      case ("not", 1): return Operand(.init(!arguments[0].isTrue))
      case ("len", 1):
        guard [nil, .text].contains(arguments[0].scalarType) else { throw error("len needs text, a list or a map") }
        return Operand(.init(arguments[0].elements.count + values[0].stringValue.utf8.count))
      case ("index", 2...): return try arguments.dropFirst().reduce(arguments[0], element)
      case ("lower", 1): return Operand(printed: texts[0].lowercased())
      case ("upper", 1): return Operand(printed: texts[0].uppercased())
      case ("join", 2):
        guard arguments[0].scalarType == nil else { throw error("join needs a list") }
        return Operand(printed: arguments[0].elements.map(\.value.text).joined(separator: texts[1]))
      case ("split", 2):
        guard !texts[1].isEmpty else { throw error("split needs a separator") }
        let parts = values[0].stringValue.split(separator: values[1].stringValue, omittingEmptySubsequences: false)
        return Operand(.init(texts: parts.map(String.init)))
      case ("println", _): return Operand(printed: texts.joined(separator: " ") + "\n")
      case ("printf", 1...): return Operand(printed: try format(texts[0], arguments.dropFirst()))
      default:
        throw error(
          "there is no function \(name.quoted) for \(counted(arguments.count, "argument")); use and, eq, ge, gt, "
            + "index, join, json, le, len, lower, lt, ne, not, or, printf, println, split or upper")
      }
    }

    private static func isEqual(_ left: Operand, _ right: Operand) throws -> Bool {
      let null = Google_Protobuf_Value(nilLiteral: ())
      guard left.value == null || right.value == null || left.scalarType != nil && left.scalarType == right.scalarType
      else { throw error("eq and ne need two texts, two numbers or two Booleans") }
      return left.value == right.value
    }

    private static func isLess(_ left: Operand, _ right: Operand) throws -> Bool {
      switch (left.value.kind, right.value.kind) {
      case (.numberValue(let left), .numberValue(let right)): left < right
      case (.stringValue(let left), .stringValue(let right)): left.utf8.lexicographicallyPrecedes(right.utf8)
      default: throw error("lt, le, gt and ge need two texts or two numbers")
      }
    }

    private static func element(of whole: Operand, at key: Operand) throws -> Operand {
      if case .structValue(let map) = whole.value.kind, key.scalarType == .text {
        // For a missing key, Go returns the zero value of the map's elements.
        let holdsText = whole.elements.allSatisfy { $0.value.scalarType == .text }
        return map[key.value.stringValue].map { Operand($0) } ?? (holdsText ? Operand("") : Operand(nil))
      }
      let list = whole.value.listValue.values
      guard key.scalarType == .number, let position = Int(exactly: key.value.numberValue),
        list.indices.contains(position)
      else { throw error("index \(key.text) is outside a list of \(list.count)") }
      return Operand(list[position])
    }

    /// Formats the verbs `%s`, `%v` and `%d`, with a width and, for a string, a greatest length.
    private static func format(_ format: String, _ arguments: ArraySlice<Operand>) throws -> String {
      var arguments = arguments
      let result = try format.replacing(/%(-?)([1-9]\d{0,2})?(?:\.(\d+))?(.?)/) { verb -> String in
        if verb.4 == "%" { return "%" }
        guard let argument = arguments.popFirst(), fits(argument, verb: verb.4, hasLength: verb.3 != nil) else {
          throw error("printf cannot fill \(String(verb.0).quoted); use %s for text, %d for a number, or %v")
        }
        let text = String(argument.text.prefix(verb.3.flatMap { Int($0) } ?? .max))
        let padding = String(repeating: " ", count: max(0, (verb.2.flatMap { Int($0) } ?? 0) - text.count))
        return verb.1.isEmpty ? padding + text : text + padding
      }
      guard arguments.isEmpty else { throw error("printf has more arguments than verbs") }
      return result
    }

    private static func fits(_ argument: Operand, verb: Substring, hasLength: Bool) -> Bool {
      if hasLength { return argument.scalarType == .text && (verb == "s" || verb == "v") }
      return verb == "v" || verb == "d" && argument.scalarType == .number
        || verb == "s" && [nil, .text].contains(argument.scalarType)
    }
  }
}
