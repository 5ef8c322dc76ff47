import ArgumentParser
import ClientKit
import Deploying
import WarrenAPI

struct WaitOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Return without waiting for the result.")
  var detach = false

  /// Returns nil with `--detach`. Call it before the change, because it refuses managers that are too old to wait for.
  func serviceWait(_ client: WarrenClient, _ options: ClientSettings) async throws -> ServiceWait? {
    detach ? nil : try await ServiceWait(client, options, canDetach: true)
  }
}
