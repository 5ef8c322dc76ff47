import ClusterModel
import CommandKit
import SwiftProtobuf

extension GoTemplate {
  /// - Parameter labels: what `.Label` looks up; nil if the record has no such method.
  func render(_ record: Google_Protobuf_Struct, labels: Google_Protobuf_Struct? = nil) throws -> String {
    let root = Operand(.init(structValue: record))
    var renderer = Renderer(variables: [(".", root), ("$", root)], labels: labels)
    return try renderer.render(nodes)
  }

  private struct Renderer {
    /// The fields that Docker's JSON omits when they are empty, but that its templates can use. Each has the name of a
    /// field that the same object always has.
    private static let omittedFields = [
      "Health": "Running", "UpdateStatus": "ServiceStatus", "ManagerStatus": "Description", "Env": "Image",
      "Secrets": "Image", "Configs": "Image",
    ]

    /// The variables in the order of their declarations, so that the innermost one of a name comes last.
    var variables: [(name: String, value: Operand)]
    let labels: Google_Protobuf_Struct?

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
      if kind == .range, subject.scalarType != nil { throw error("range needs a list or a map") }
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
        if name == "ID", let id = fields["Id"] { return Operand(id) }
        if case .field(_, "Labels") = base, try evaluate(base).scalarType == nil { return .absent }
        if let sibling = Self.omittedFields[name], fields[sibling] != nil, fields["Id"] == nil { return Operand(nil) }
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
      case .call("Label", let arguments) where arguments.count == 1:
        guard let labels else { throw error("there is no .Label here; use index with the labels") }
        return Operand(labels[try evaluate(arguments[0]).value.stringValue] ?? "")
      case .call(let name, let arguments): return try Functions.call(name, try arguments.map(evaluate))
      }
    }
  }
}
