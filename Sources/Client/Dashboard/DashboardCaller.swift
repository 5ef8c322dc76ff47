import SwiftProtobuf
package import WarrenProto

/// The dashboard's logged-in user and that user's permissions. The dashboard uses the permissions only to hide buttons
/// and data; the managers enforce them on every call.
package struct DashboardCaller: Encodable, Sendable {
  private var name: String
  private var role: String
  private var isBrowser: Bool
  private var expiresAt: EncodableMessage?
  private var renewAt: EncodableMessage?
  private var methods: [String]
  /// The raw values of the actions that get a button.
  private var actions: [String] = []

  /// - Parameter caller: the user as reported by the manager.
  package init(_ caller: Warren_V1_GetCallerResponse, isReadOnly: Bool = false) {
    methods = caller.methods
    name = caller.name
    role = "\(caller.role)"
    isBrowser = caller.browser
    if caller.hasExpiresAt { expiresAt = EncodableMessage(caller.expiresAt) }
    if caller.hasRenewAt { renewAt = EncodableMessage(caller.renewAt) }
    if !isReadOnly { actions = DashboardAction.allCases.filter { may($0.method) }.map(\.rawValue) }
  }

  func may(_ method: String) -> Bool { methods.contains(method) }
}
