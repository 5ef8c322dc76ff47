import ArgumentParser
import ClusterModel
package import Manifests

/// One command-line option derived from a `ServiceField`.
package struct FieldOption: Sendable {
  /// A function that returns the changes to the service that the user requested through this option.
  typealias Given = @Sendable () throws -> [ServiceField.Change]

  let name: String
  /// Creates the `@Option` or `@Flag` wrapper from which ArgumentParser learns about this option.
  let declare: @Sendable () -> Any
  let decode: @Sendable (any Decoder) throws -> Given

  /// The options of `service create` for a field.
  package static func create(_ field: ServiceField) -> [FieldOption] {
    switch field.shape {
    case .value(let parse): [value(field, parse)]
    case .flag(let change): [flag(field, change)]
    case .arguments(let change): [arguments(field, change)]
    case .list(let list): [repeated(field, field.name, short: field.shortName, field.argumentHelp, list.append)]
    }
  }

  /// The options of `service update` for a field. A list field has two options, to add and to remove elements.
  package static func update(_ field: ServiceField) -> [FieldOption] {
    if field.traits.contains(.immutable) { return [] }
    switch field.shape {
    case .value(let parse): return [value(field, parse)]
    case .flag, .arguments: return create(field)
    case .list(let list):
      // `--cap-add` and `--cap-drop` keep Docker's names, and get no `-add` suffix.
      let add = field.name.hasPrefix("cap-") ? field.name : "\(field.name)-add"
      let help = ArgumentHelp("Remove what --\(add) adds.", valueName: list.identityName)
      let options = [
        repeated(field, "\(field.name)-rm", help, list.remove), repeated(field, add, field.argumentHelp, list.put),
      ]
      return field.traits.contains(.addsFirst) ? options.reversed() : options
    }
  }

  private static func value(_ field: ServiceField, _ parse: @escaping ServiceField.Parser) -> FieldOption {
    let names = names(field.name, field.shortName)
    // A numeric option always takes the next word, so that `--cpus -1` is an invalid value, not an unknown option.
    let isNumber = ["n", "ratio", "cores", "size", "duration"].contains(field.valueName)
    let parsing: SingleValueParsingStrategy = isNumber ? .unconditional : .next
    return FieldOption(field.name, changes: { $0.wrappedValue.map { [$0] } ?? [] }) {
      Option<ServiceField.Change?>(
        name: names, parsing: parsing, help: field.argumentHelp, completion: field.completionKind, transform: parse)
    }
  }

  private static func flag(_ field: ServiceField, _ change: @escaping @Sendable (Bool) -> ServiceField.Change)
    -> FieldOption
  {
    FieldOption(field.name, changes: { $0.wrappedValue.map { [change($0)] } ?? [] }) {
      Flag<Bool?>(name: .customLong(field.name), inversion: .prefixedNo, help: ArgumentHelp(field.help))
    }
  }

  private static func arguments(
    _ field: ServiceField, _ change: @escaping @Sendable ([String]) -> ServiceField.Change
  ) -> FieldOption {
    FieldOption(field.name, changes: { $0.wrappedValue.isEmpty ? [] : [change($0.wrappedValue)] }) {
      Argument<[String]>(wrappedValue: [], parsing: .postTerminator, help: field.argumentHelp)
    }
  }

  private static func repeated(
    _ field: ServiceField, _ name: String, short: Character? = nil, _ help: ArgumentHelp,
    _ parse: @escaping ServiceField.Parser
  ) -> FieldOption {
    let names = names(name, short)
    if field.traits.contains(.sensitive) {
      // Do not parse a sensitive value in a `transform`, because ArgumentParser would print an invalid value.
      return FieldOption(name, changes: { try $0.wrappedValue.map(parse) }) {
        Option<[String]>(wrappedValue: [], name: names, help: help)
      }
    }
    return FieldOption(name, changes: { $0.wrappedValue }) {
      Option<[ServiceField.Change]>(
        wrappedValue: [], name: names, help: help, completion: field.completionKind, transform: parse)
    }
  }

  init<Wrapper: Decodable & Sendable>(
    _ name: String, changes: @escaping @Sendable (Wrapper) throws -> [ServiceField.Change],
    declare: @escaping @Sendable () -> Wrapper
  ) {
    self.name = name
    self.declare = declare
    decode = { decoder in
      let wrapper = try decoder.container(keyedBy: Key.self).decode(Wrapper.self, forKey: Key(stringValue: name))
      return { try changes(wrapper) }
    }
  }

  private static func names(_ long: String, _ short: Character?) -> NameSpecification {
    short.map { [.customShort($0), .customLong(long)] } ?? .customLong(long)
  }

  private struct Key: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
  }
}

extension ServiceField {
  fileprivate var argumentHelp: ArgumentHelp { ArgumentHelp(help, valueName: valueName) }

  fileprivate var completionKind: CompletionKind? {
    switch completion {
    case .choices(let words): .list(words)
    case .images: .imageNames
    case .services: .serviceNames
    case nil: nil
    }
  }
}
