import ArgumentParser
import ClientKit
import Deploying
import WarrenAPI

struct WaitOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Return without waiting for the result.")
  var detach = false

  /// Returns an object that waits for a service change to finish; nil with `--detach`. Call this before making the
  /// change, because it throws if the managers are too old to support waiting.
  func serviceWait(_ client: WarrenClient, _ options: ClientSettings) async throws -> ServiceWait? {
    detach ? nil : try await ServiceWait(client, options, canDetach: true)
  }
}
