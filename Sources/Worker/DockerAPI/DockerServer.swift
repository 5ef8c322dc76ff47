package import ClusterModel
import DockerObjects
import Foundation
import HTTPServing
import HTTPTypes
import HummingbirdCore
package import Logging
import NIOCore

/// Serves `DockerRoutes` from the newest catalog.
package struct DockerServer: Sendable {
  private let routes: DockerRoutes
  private let logger: Logger
  private let now: @Sendable () -> Timestamp
  private let catalog: @Sendable () async -> Catalog?
  /// Called with each request that the API does not serve, such as `POST /images/create`, and the pid of its client.
  package var onRefusal: @Sendable (_ request: String, _ isWrite: Bool, _ pid: Int32) -> Void = { _, _, _ in }
  /// Serves logs and statistics. If nil, those requests are refused, because logs may hold secrets.
  package var monitor: ContainerMonitor?

  /// How often a stream of events looks for a new catalog. Changes within one interval are merged.
  private static let eventInterval = Duration.milliseconds(100)

  package init(
    _ routes: DockerRoutes, logger: Logger, now: @escaping @Sendable () -> Timestamp,
    catalog: @escaping @Sendable () async -> Catalog?
  ) {
    (self.routes, self.logger, self.now, self.catalog) = (routes, logger, now, catalog)
  }

  /// Serves until the task is cancelled, and then closes the descriptor.
  package func run(on descriptor: CInt) async throws {
    try await HTTPServer(connectionLimit: 256, timeout: .seconds(120), logger: logger, respond: respond).run(
      on: descriptor)
  }

  @Sendable private func respond(to request: Request) async -> Response {
    let catalog = await catalog()
    let query = (request.uri.query ?? "").split(separator: "&").map { pair in
      let (key, value) = String(pair).keyAndValue
      return (key, value.replacing("+", with: " ").removingPercentEncoding ?? "")
    }
    var response =
      switch routes.answer(
        method: request.method.rawValue, path: request.uri.path, query: Dictionary(query) { $1 },
        documents: catalog.map(documents))
      {
      case .ping: Response(.ok, type: "text/plain; charset=utf-8", text: "OK")
      case .json(let body): Response(.ok, type: "application/json", text: Self.json(body))
      case .failure(let status, let message):
        Response(.init(code: status), type: "application/json", text: Self.json(["message": message]))
      case .events(let filters):
        Response(
          status: .ok, headers: [.contentType: "application/json"], body: events(after: catalog ?? Catalog(), filters))
      case .logs(let task, let request):
        monitored(type: "application/vnd.docker.multiplexed-stream") { $0.body(of: request, for: task) }
      case .statistics(let request): monitored(type: "application/json") { $0.body(of: request) }
      }
    if response.status == .forbidden, let pid = await HTTPServer.clientProcess() {
      let isWrite = request.method != .get && request.method != .head
      onRefusal(Self.summary(method: request.method.rawValue, path: request.uri.path), isWrite, pid)
    }
    if let name = HTTPField.Name("Api-Version") { response.headers[name] = DockerRoutes.apiVersion }
    return response
  }

  private func documents(_ catalog: Catalog) -> DockerDocuments {
    DockerDocuments(catalog: catalog, isForMonitor: monitor != nil, now: now())
  }

  private func monitored(type: String, _ body: (ContainerMonitor) -> ResponseBody) -> Response {
    if let monitor { return Response(status: .ok, headers: [.contentType: type], body: body(monitor)) }
    let message = "Warren's Docker API serves logs and statistics only to a service with x-warren: {docker_logs: true}"
    return Response(.forbidden, type: "application/json", text: Self.json(["message": message]))
  }

  /// Returns a request's method and path without the API version or object names, so similar requests compare equal.
  static func summary(method: String, path: String) -> String {
    var parts = path.trimmingPrefix(/\/v[0-9.]+/).split(separator: "/")
    if parts.count > 2 { parts.replaceSubrange(1..<parts.count - 1, with: ["{id}"]) }
    return ProbeOutcome.line("\(method) /\(parts.joined(separator: "/"))").clipped(toBytes: 100)
  }

  private func events(after first: Catalog, _ filters: Filters) -> ResponseBody {
    ResponseBody { writer in
      var earlier = first
      while true {
        try await Task.sleep(for: Self.eventInterval)
        guard let later = await catalog(), later.version != earlier.version else { continue }
        let lines = documents(later).events(since: documents(earlier)).filter(filters.matches).map {
          Self.json($0.body())
        }
        if !lines.isEmpty { try await writer.write(ByteBuffer(string: lines.joined())) }
        earlier = later
      }
    }
  }

  static func json(_ body: Any) -> String {
    String(
      decoding: (try? JSONSerialization.data(withJSONObject: body, options: .withoutEscapingSlashes)) ?? Data(),
      as: UTF8.self) + "\n"
  }
}
