import CommandKit
import SwiftProtobuf

extension GoTemplate {
  /// A value during rendering. Text from a record is users' text, and is printed without control characters. Text of
  /// the template is printed as it is.
  struct Operand {
    enum ScalarType { case text, number, flag }

    var value: Google_Protobuf_Value
    var isOfTemplate = false
    private var isAbsent = false

    /// The value of a key that a map lacks.
    static var absent: Operand {
      var operand = Operand(nil)
      operand.isAbsent = true
      return operand
    }

    init(_ value: Google_Protobuf_Value) { self.value = value }

    init(printed text: String) {
      value = .init(text)
      isOfTemplate = true
    }

    /// Nil for a list, a map and null.
    var scalarType: ScalarType? {
      switch value.kind {
      case .stringValue: .text
      case .numberValue: .number
      case .boolValue: .flag
      default: nil
      }
    }

    /// The elements of a list with their positions, or those of a map with their keys, in Go's order.
    var elements: [(key: Operand, value: Operand)] {
      value.listValue.values.enumerated().map { (Operand(.init($0.offset)), Operand($0.element)) }
        + value.structValue.fields.sorted { $0.key < $1.key }.map { (Operand(.init($0.key)), Operand($0.value)) }
    }

    var isTrue: Bool { value.boolValue || value.numberValue != 0 || !value.stringValue.isEmpty || !elements.isEmpty }

    /// The value as Go prints it.
    var text: String {
      switch value.kind {
      case _ where isAbsent: "<no value>"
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
}
