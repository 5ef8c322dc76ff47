import ArgumentParser
import ClientKit
import Deploying
import WarrenAPI

struct WaitOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Return without waiting for the result.")
  var detach = false

  /// Returns an object that waits for a service change to finish; nil with `--detach`.
  func serviceWait(_ client: WarrenClient, _ options: ClientSettings) -> ServiceWait? {
    detach ? nil : ServiceWait(client, options)
  }
}
