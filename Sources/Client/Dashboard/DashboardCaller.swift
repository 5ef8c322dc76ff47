import GRPCCore
package import WarrenProto

/// The user of a page, with the user's permissions. The permissions only decide which buttons and feed parts are shown;
/// the managers still check every call.
package struct DashboardCaller: Encodable, Sendable {
  private var name = ""
  private var role = ""
  private var isBrowser = false
  private var methods: [String]
  /// The raw values of the actions that get a button.
  private var actions: [String] = []

  /// - Parameter caller: nil if the manager is too old to report the caller. All methods are then assumed allowed.
  package init(_ caller: Warren_V1_GetCallerResponse?, isReadOnly: Bool = false) {
    methods = caller?.methods ?? Warren_V1_WarrenAPI.Method.descriptors.map(\.method)
    if let caller {
      name = caller.name
      role = "\(caller.role)"
      isBrowser = caller.browser
    }
    if !isReadOnly { actions = DashboardAction.allCases.filter { may($0.method) }.map(\.rawValue) }
  }

  func may(_ method: String) -> Bool { methods.contains(method) }
}
