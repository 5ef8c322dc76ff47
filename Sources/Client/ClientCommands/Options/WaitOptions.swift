import ArgumentParser
import ClientKit
import Deploying
import WarrenAPI

struct WaitOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Return without waiting for the result.")
  var detach = false

  /// Returns nil with `--detach`. Call this before the change: it throws if the managers are too old for a wait.
  func serviceWait(_ client: WarrenClient, _ options: ClientSettings) async throws -> ServiceWait? {
    detach ? nil : try await ServiceWait(client, options, canDetach: true)
  }
}
