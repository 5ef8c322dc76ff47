package import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Pulls the image, or warns if the managers keep a built or loaded image of that name.
  /// - Parameter services: the services whose next deploy should use the pulled image.
  /// - Returns: whether the image was pulled.
  @discardableResult
  package func pull(
    _ image: String, on nodes: [NodeID], for services: [String], isQuiet: Bool, _ options: ClientSettings
  ) async throws -> Bool {
    do {
      try await pullOnEach(of: nodes, image, for: services, isQuiet: isQuiet, options)
      if !isQuiet { Terminal.note("✓ Image pulled: \(image)") }
      return true
    } catch let error as WarrenError where error.reason == .imageNotFromRegistry {
      Terminal.warnings([error.message])
      return false
    }
  }

  private func pullOnEach(
    of nodes: [NodeID], _ image: String, for services: [String], isQuiet: Bool, _ options: ClientSettings
  ) async throws {
    for node in nodes {
      let request = Warren_V1_PullImageRequest.with {
        $0.reference = image
        $0.nodeID = node.rawValue
        $0.forServices = services
      }
      try await stream { stub in
        try await stub.pullImage(request, options: options.streamOptions) { response in
          if isQuiet {
            for try await _ in response.messages {}
          } else {
            _ = try await Self.followPull(response, name: image)
          }
        }
      }
    }
  }

  /// Shows the progress of a pull, and returns the image.
  package static func followPull(_ response: StreamingClientResponse<Warren_V1_PullImageProgress>, name: String)
    async throws
    -> Warren_V1_Image?
  {
    var printer = ProgressPrinter.standardError()
    defer { printer.finish() }
    var image: Warren_V1_Image?
    var isWaiting = false
    for try await progress in response.messages {
      if progress.hasImage { image = progress.image }
      if progress.isRetry, !isWaiting { printer.change("\(name): \(progress.message)", matters: true) }
      isWaiting = progress.isRetry
      guard progress.totalBytes > 0 else { continue }
      let percent = Int(100 * progress.doneBytes / progress.totalBytes)
      printer.show(name: name, done: percent, of: 100, count: "\(percent)%", reason: progress.message)
    }
    return image
  }
}
