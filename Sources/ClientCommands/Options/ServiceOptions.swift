import ArgumentParser
import ClusterModel
import Manifests

/// A command that takes a service's fields as options. It declares the four groups itself: in a debug build, each level
/// of nested groups makes ArgumentParser's validation four times slower.
protocol ServiceVerb: Sendable {
  var container: FieldOptions<Self, ContainerSection> { get }
  var policies: FieldOptions<Self, PolicySection> { get }
  var health: FieldOptions<Self, HealthSection> { get }
  var rollouts: FieldOptions<Self, RolloutSection> { get }

  static func options(for field: ServiceField) -> [FieldOption]
}

extension ServiceVerb {
  /// Changes the fields that were given, and no others.
  /// - Throws: `invalidArgument` when an option contradicts the service or another option.
  func applyFields(to spec: inout ServiceSpec) throws {
    do {
      for change in try container.changes() + policies.changes() + health.changes() + rollouts.changes() { try change(&spec) }
      spec.expandLabelTemplates()
    } catch let error as FieldError {
      throw WarrenError(.invalidArgument, error.message { "--\($0)" })
    }
  }
}

/// Options that come from a table instead of stored properties. ArgumentParser finds a type's options through its
/// mirror and hands over their values through `Decodable`, so this type provides both.
struct FieldOptions<Verb: ServiceVerb, Section: FieldSection>: ParsableArguments, CustomReflectable {
  private var given: [FieldOption.Given] = []

  private static var options: [FieldOption] { Section.fields.flatMap(Verb.options) }

  init() {}
  init(from decoder: any Decoder) throws { given = try Self.options.map { try $0.decode(decoder) } }

  func validate() throws {
    do { _ = try changes() } catch { throw ValidationError("\(error)") }
  }

  fileprivate func changes() throws -> [ServiceField.Change] { try given.flatMap { try $0() } }

  var customMirror: Mirror { Mirror(self, children: Self.options.map { (label: $0.name, value: $0.declare()) }) }
}

protocol FieldSection: Sendable {
  static var fields: [ServiceField] { get }
}

enum ContainerSection: FieldSection { static let fields = ServiceField.container }
enum PolicySection: FieldSection { static let fields = ServiceField.policies }
enum HealthSection: FieldSection { static let fields = ServiceField.health }
enum RolloutSection: FieldSection { static let fields = ServiceField.rollouts }
