import ArgumentParser
package import ClusterModel
import CommandKit
package import Manifests

/// A command, such as `service create`, that sets a service's fields through options.
package protocol ServiceVerb: Sendable {
  var fields: FieldOptions<AllFields<Self>> { get }

  static func options(for field: ServiceField) -> [FieldOption]
}

extension ServiceVerb {
  package func applyFields(to spec: inout ServiceSpec) throws { try fields.apply(to: &spec) }
}

/// Options that are defined by a table instead of by stored properties. ArgumentParser discovers a type's options
/// through its `Mirror`, and delivers their values through `Decodable`, so this type implements both.
package struct FieldOptions<Table: OptionTable>: ParsableArguments, CustomReflectable {
  private var given: [FieldOption.Given] = []

  package init() {}
  package init(from decoder: any Decoder) throws { given = try Table.options.map { try $0.decode(decoder) } }

  package func validate() throws {
    do { _ = try changes() } catch { throw ValidationError("\(error)") }
  }

  /// Applies the options that the user gave to `spec`, and leaves its other fields unchanged.
  /// - Throws: `invalidArgument` when an option contradicts the service or another option.
  package func apply(to spec: inout ServiceSpec) throws {
    do {
      for change in try changes() { try change(&spec) }
      spec.expandLabelTemplates()
    } catch let error as FieldError {
      throw WarrenError(.invalidArgument, error.message { "--\($0)" })
    }
  }

  func changes() throws -> [ServiceField.Change] { try given.flatMap { try $0() } }

  package var customMirror: Mirror {
    Mirror(self, children: Table.options.map { (label: $0.name, value: $0.declare()) })
  }
}

package protocol OptionTable: Sendable {
  static var options: [FieldOption] { get }
}

/// The options for a service's fields. While parsing, it declares only the options that the command line may mention.
package enum AllFields<Verb: ServiceVerb>: OptionTable {
  package static var options: [FieldOption] {
    if ParseScope.showsTitles { return sections }
    guard let arguments = ParseScope.arguments else { return ServiceField.all.flatMap(Verb.options) }
    let words = arguments.filter { $0.hasPrefix("--") }.map { $0.dropFirst(2).trimmingPrefix("no-") }
    let hasShortOption = arguments.contains { $0.hasPrefix("-") && !$0.hasPrefix("--") }
    return ServiceField.all.filter { field in
      if case .arguments = field.shape { return arguments.contains("--") }
      return hasShortOption && field.shortName != nil || words.contains { $0.hasPrefix(field.name) }
    }.flatMap(Verb.options)
  }

  /// An option group for each section of the help. ArgumentParser titles only groups, and each needs a distinct type.
  private static var sections: [FieldOption] {
    [
      SectionFields<Verb, 0>.group, SectionFields<Verb, 1>.group, SectionFields<Verb, 2>.group,
      SectionFields<Verb, 3>.group, SectionFields<Verb, 4>.group, SectionFields<Verb, 5>.group,
      SectionFields<Verb, 6>.group, SectionFields<Verb, 7>.group, SectionFields<Verb, 8>.group,
      SectionFields<Verb, 9>.group, SectionFields<Verb, 10>.group,
    ]
  }
}

private enum SectionFields<Verb: ServiceVerb, let index: Int>: OptionTable {
  private static var section: ServiceField.Section { ServiceField.Section.allCases[index] }

  static var options: [FieldOption] { section.fields.flatMap(Verb.options) }

  static var group: FieldOption {
    FieldOption("section\(index)", changes: { try $0.wrappedValue.changes() }) {
      OptionGroup<FieldOptions<Self>>(title: section.rawValue)
    }
  }
}
