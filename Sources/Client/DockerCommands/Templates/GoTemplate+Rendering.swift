import ClusterModel
import CommandKit
import SwiftProtobuf

extension GoTemplate {
  func render(_ record: Google_Protobuf_Struct) throws -> String {
    let root = Operand(.init(structValue: record))
    var renderer = Renderer(variables: [(".", root), ("$", root)])
    return try renderer.render(nodes)
  }

  /// A value during rendering. Text from a record is users' text, and is printed without control characters. Text of
  /// the template is printed as it is.
  private struct Operand {
    var value: Google_Protobuf_Value
    var isOfTemplate = false

    init(_ value: Google_Protobuf_Value) { self.value = value }

    init(printed text: String) {
      value = .init(text)
      isOfTemplate = true
    }

    /// The elements of a list with their positions, or those of a map with their keys, in Go's order.
    var elements: [(key: Operand, value: Operand)] {
      value.listValue.values.enumerated().map { (Operand(.init($0.offset)), Operand($0.element)) }
        + value.structValue.fields.sorted(on: \.key).map { (Operand(.init($0.key)), Operand($0.value)) }
    }

    var isTrue: Bool { value.boolValue || value.numberValue != 0 || !value.stringValue.isEmpty || !elements.isEmpty }

    /// The value as Go prints it.
    var text: String {
      switch value.kind {
      case .stringValue(let text): isOfTemplate ? text : TextTable.singleLine(text)
      case .boolValue(let flag): "\(flag)"
      case .numberValue(let number): Int64(exactly: number).map { "\($0)" } ?? "\(number)"
      case .structValue: "map[\(elements.map { "\($0.key.text):\($0.value.textInMap)" }.joined(separator: " "))]"
      case .listValue, .nullValue, nil: "[\(elements.map(\.value.text).joined(separator: " "))]"
      }
    }

    /// Docker's sets, such as `ExposedPorts`, are maps of empty structs.
    private var textInMap: String { value == .init(fields: [:]) ? "{}" : text }
  }

  private struct Renderer {
    /// The variables in the order of their declarations, so that the innermost one of a name comes last.
    var variables: [(name: String, value: Operand)]

    mutating func render(_ nodes: [Node]) throws -> String {
      var output = ""
      for node in nodes {
        switch node {
        case .text(let text): output += text
        case .action(let pipeline) where pipeline.variables.isEmpty: output += try evaluate(pipeline.expression).text
        case .action(let pipeline): try assign([try evaluate(pipeline.expression)], in: pipeline)
        case .block(let kind, let pipeline, let body, let otherwise):
          output += try render(kind, pipeline, body, otherwise: otherwise)
        }
      }
      return output
    }

    private mutating func render(_ kind: Block, _ pipeline: Pipeline, _ body: [Node], otherwise: [Node]) throws
      -> String
    {
      let subject = try evaluate(pipeline.expression)
      let rounds = kind == .range ? subject.elements.map { [$0.key, $0.value] } : subject.isTrue ? [[subject]] : []
      let depth = variables.count
      defer { variables.removeSubrange(depth...) }
      if rounds.isEmpty { return try render(otherwise) }
      return try rounds.map { values in
        try assign(values, in: pipeline)
        if kind != .if, let current = values.last { variables.append((".", current)) }
        return try render(body)
      }.joined()
    }

    /// Gives the last values to the pipeline's variables: `range` gives a single variable only the element.
    private mutating func assign(_ values: [Operand], in pipeline: Pipeline) throws {
      for (name, value) in zip(pipeline.variables, values.suffix(pipeline.variables.count)) {
        if pipeline.declares {
          variables.append((name, value))
        } else {
          variables[try position(of: name)].value = value
        }
      }
    }

    private func position(of variable: String) throws -> Int {
      if let position = variables.lastIndex(where: { $0.name == variable }) { return position }
      throw error("the variable \(variable) is not declared")
    }

    private func evaluate(_ expression: Expression) throws -> Operand {
      switch expression {
      case .literal(let value):
        var operand = Operand(value)
        operand.isOfTemplate = true
        return operand
      case .variable(let name): return variables[try position(of: name)].value
      case .field(let base, let name):
        let fields = try evaluate(base).value.structValue.fields
        if let value = fields[name] { return Operand(value) }
        // Docker's JSON omits `Health` without a check, but its templates can test for it.
        if name == "Health", fields["Running"] != nil { return Operand(nil) }
        let known =
          fields.isEmpty ? "the value before it has no fields" : "use " + fields.keys.sorted().joined(separator: ", ")
        throw error("there is no field .\(name); \(known)")
      // These two stop at the argument that decides, so that a later one may use a field which only then exists.
      case .call(let name, let arguments) where (name == "and" || name == "or") && !arguments.isEmpty:
        var last = Operand(nil)
        for argument in arguments {
          last = try evaluate(argument)
          if last.isTrue == (name == "or") { break }
        }
        return last
      case .call(let name, let arguments): return try Self.call(name, try arguments.map(evaluate))
      }
    }

    private static func call(_ name: String, _ arguments: [Operand]) throws -> Operand {
      let values = arguments.map(\.value)
      let texts = arguments.map(\.text)
      switch (name, arguments.count) {
      case ("json", 1): return Operand(printed: try Output.json(values[0]))
      case ("eq", 2...): return Operand(.init(values.dropFirst().contains(values[0])))
      case ("ne", 2): return Operand(.init(values[0] != values[1]))
      case ("gt", 2): return Operand(.init(values[0].numberValue > values[1].numberValue))
      case ("lt", 2): return Operand(.init(values[0].numberValue < values[1].numberValue))
      case ("not", 1): return Operand(.init(!arguments[0].isTrue))
      case ("len", 1): return Operand(.init(arguments[0].elements.count + values[0].stringValue.utf8.count))
      case ("index", 2...): return Operand(try values.dropFirst().reduce(values[0], element))
      case ("lower", 1): return Operand(printed: texts[0].lowercased())
      case ("upper", 1): return Operand(printed: texts[0].uppercased())
      case ("join", 2): return Operand(printed: arguments[0].elements.map(\.value.text).joined(separator: texts[1]))
      case ("split", 2):
        let parts = values[0].stringValue.split(separator: values[1].stringValue, omittingEmptySubsequences: false)
        return Operand(.init(texts: parts.map(String.init)))
      case ("println", _): return Operand(printed: texts.joined(separator: " ") + "\n")
      case ("printf", 1...): return Operand(printed: try format(texts[0], texts.dropFirst()))
      case ("Label", 2):
        let pairs = values[0].structValue["Labels"]?.stringValue.split(separator: ",").map { String($0).keyAndValue }
        return Operand(.init(pairs?.first { $0.key == values[1].stringValue }?.value ?? ""))
      default:
        throw error(
          "there is no function \(name.quoted) for \(counted(arguments.count, "argument")); use and, eq, gt, index, "
            + "join, json, len, lower, lt, ne, not, or, printf, println, split or upper")
      }
    }

    private static func element(of whole: Google_Protobuf_Value, at key: Google_Protobuf_Value) throws
      -> Google_Protobuf_Value
    {
      if case .stringValue(let name) = key.kind { return whole.structValue[name] ?? "" }
      let list = whole.listValue.values
      guard let position = Int(exactly: key.numberValue), list.indices.contains(position) else {
        throw error("index \(Operand(key).text) is outside a list of \(list.count)")
      }
      return list[position]
    }

    /// Formats the verbs `%s`, `%v` and `%d`, with a width and, for a string, a greatest length.
    private static func format(_ format: String, _ arguments: ArraySlice<String>) throws -> String {
      var arguments = arguments
      return try format.replacing(/%(-?)(\d{0,3})(?:\.(\d+))?(.)/) { verb -> String in
        if verb.4 == "%" { return "%" }
        guard "svd".contains(verb.4), let argument = arguments.popFirst() else {
          throw error("printf cannot fill \(String(verb.0).quoted); use %s, %v or %d, each with an argument")
        }
        let text = String(argument.prefix(verb.3.flatMap { Int($0) } ?? .max))
        let padding = String(repeating: " ", count: max(0, (Int(verb.2) ?? 0) - text.count))
        return verb.1.isEmpty ? padding + text : text + padding
      }
    }
  }
}
