package import ClusterModel

/// One setting of a service. The options of `service create` and `service update` and the keys of native files are
/// all derived from `ServiceField.all`, so a new setting is declared there and nowhere else.
package struct ServiceField: Sendable {
  /// A parsed value, ready to be applied. Throws `FieldError` when it contradicts the rest of the service.
  package typealias Change = @Sendable (inout ServiceSpec) throws -> Void
  /// Parses a field's text, and throws `ValueError` if it is invalid.
  package typealias Parser = @Sendable (String) throws -> Change

  package enum Shape: Sendable {
    case value(Parser)
    case flag(@Sendable (Bool) -> Change)
    case list(ListOperations)
    /// The words after `--` on a command line.
    case arguments(@Sendable ([String]) -> Change)
  }

  package struct ListOperations: Sendable {
    /// Adds an element to a new service. A duplicate is left for validation to report.
    package var append: Parser
    /// Adds an element to an existing service, or replaces the one with the same identity.
    package var put: Parser
    /// Removes the element with this identity.
    package var remove: Parser
    /// The word that the help uses for an element's identity, such as `key` or `path`.
    package var identityName: String
  }

  package enum Trait: Sendable {
    /// The field cannot change after the service is created.
    case immutable
    /// The field's value may be a password, so errors must not repeat it.
    case sensitive
    /// An update applies additions before removals, so that the list never becomes empty in between. An empty list of
    /// networks, for example, means the `default` network.
    case addsFirst
  }

  package enum Completion: Sendable {
    case choices([String])
    case images, services
  }

  /// The option of `service create`, without its dashes.
  package internal(set) var name: String
  package let valueName: String
  package let help: String
  package let shape: Shape
  package var shortName: Character?
  package var traits: Set<Trait> = []
  package var completion: Completion?
  /// The field's key in a native file, such as `update.delay`.
  var key: String
  /// Parses the YAML list form of a field that is a single value on the command line.
  var parseList: (@Sendable ([String]) throws -> Change)?
  /// The name of one `KEY=VALUE` element in error messages. If set, a file may also write the elements as a mapping.
  var pairName: String?

  init(_ name: String, _ valueName: String, _ help: String, _ shape: Shape) {
    self.name = name
    self.valueName = valueName
    self.help = help
    self.shape = shape
    key = name
  }

  /// All fields, in the order in which they are applied. A field may depend on the fields before it.
  package static let all = Section.allCases.flatMap(\.fields)

  /// The groups of a command's help, by title.
  package enum Section: String, CaseIterable, Sendable {
    case process = "Image and process"
    case storage = "Files and secrets"
    case network = "Ports and networks"
    case ingress = "HTTPS"
    case placement = "Replicas and placement"
    case resources = "Resources"
    case restarts = "Restarts and schedule"
    case health = "Health checks"
    case updates = "Updates"
    case logs = "Logs"
    case privileges = "Privileges"

    package var fields: [ServiceField] {
      switch self {
      case .process: ServiceField.process + ServiceField.runtime
      case .storage: ServiceField.files + ServiceField.secrets
      case .network: ServiceField.networking + ServiceField.names
      case .ingress: ServiceField.ingress
      case .placement: ServiceField.placement
      case .resources: ServiceField.resources
      case .restarts: ServiceField.restarts + ServiceField.schedule
      case .health: ServiceField.health
      case .updates: ServiceField.rollouts
      case .logs: ServiceField.logs
      case .privileges: ServiceField.privileges + ServiceField.nodeAccess
      }
    }
  }
}

/// A value that contradicts the rest of the service.
package struct FieldError: Error {
  /// Builds the message. `spell` formats a field's name as the user would write it: as an option, or as a key in a
  /// file.
  package let message: @Sendable (_ spell: (String) -> String) -> String
}
