import ClusterModel
import GRPCCore
import GRPCSupport
import Logging
import Metrics
import NIOConcurrencyHelpers
import WarrenAPI

/// The outermost interceptor. It moves potentially slow calls off the connection's event loop, converts errors to gRPC
/// statuses, and records metrics.
struct CallObserver: ServerInterceptor {
  let logger: Logger
  /// Whether calls are being ended because the server stops.
  let isStopping: @Sendable () -> Bool
  /// The executor of the connections' event loop.
  var executor: EventLoopExecutor?
  private let metrics = CallMetrics()

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let call = Call(method: context.descriptor.method, start: ContinuousClock.now, observer: self)
    do {
      var response = try await call.run { try await next(request, context) }
      switch response.accepted {
      // gRPC wraps an error that a later interceptor throws, so unwrap it.
      case .failure(let error): throw error.code == .unknown && error.message.isEmpty ? error.cause ?? error : error
      case .success(var contents):
        contents.producer = { [producer = contents.producer] writer in
          do {
            let paced = RPCWriter(wrapping: LoopWriter(base: writer, executor: executor))
            let trailers = try await call.run { try await producer(paced) }
            call.ended(nil)
            return trailers
          } catch {
            throw call.failed(error)
          }
        }
        response.accepted = .success(contents)
        return response
      }
    } catch {
      throw call.failed(error)
    }
  }

  private struct Call: Sendable {
    let method: String
    let start: ContinuousClock.Instant
    let observer: CallObserver

    func run<Result>(_ body: () async throws -> Result) async throws -> Result {
      if RPCPolicy.table[method]?.has(.runsInline) == true { return try await body() }
      return try await withTaskExecutorPreference(globalConcurrentExecutor, operation: body)
    }

    func failed(_ error: any Error) -> RPCError {
      let answer = answer(to: error)
      ended(answer.code)
      return answer
    }

    func ended(_ code: RPCError.Code?) { observer.metrics.ended(method, code, after: .now - start) }

    private func answer(to error: any Error) -> RPCError {
      switch error {
      case let error as WarrenError where error.code == .internalError || error.code == .dataLoss:
        return RPCError(WarrenError(error.code, "\(error.message) (in the manager's log: call \(logged(error)))"))
      case let error as WarrenError: return RPCError(error)
      case let error as RPCError: return error
      case is CancellationError where observer.isStopping(): return RPCError(ManagerAPI.stopping)
      case is CancellationError:
        return RPCError(
          WarrenError(.cancelled, "\(method) was cancelled; the client left or its time was up; try again"))
      default:
        return RPCError(
          WarrenError(
            .internalError,
            "\(method) failed unexpectedly; the manager's log says why; look for call \(logged(error)) there, then try again"
          ))
      }
    }

    /// Logs an internal error, and returns an id for the log line. The caller gets no details, as they may be secret.
    private func logged(_ error: any Error) -> String {
      let reference = Identifier<Call>.random().rawValue
      observer.logger.error(
        "api.failed", metadata: ["call": "\(reference)", "method": "\(method)", "error": "\(error)"])
      return reference
    }
  }
}

/// Writes on the event loop. A write from another thread returns before the loop has counted it, so a fast source such
/// as a file could queue tens of megabytes while the loop is busy.
private struct LoopWriter<Element: Sendable>: RPCWriterProtocol {
  let base: RPCWriter<Element>
  let executor: EventLoopExecutor?

  func write(_ element: Element) async throws {
    try await withTaskExecutorPreference(executor) { try await base.write(element) }
  }

  func write(contentsOf elements: some Sequence<Element>) async throws {
    try await withTaskExecutorPreference(executor) { try await base.write(contentsOf: elements) }
  }
}

/// Caches the counters and timers, which the registry would otherwise look up by name and dimensions for each call.
private final class CallMetrics: Sendable {
  private struct Outcome: Hashable {
    var method: String
    var code: RPCError.Code?
  }

  private struct Known {
    var counters: [Outcome: Counter] = [:]
    var timers: [String: Timer] = [:]

    mutating func counter(of outcome: Outcome) -> Counter {
      if let counter = counters[outcome] { return counter }
      let dimensions = [("method", outcome.method), ("code", outcome.code.map { "\($0)" } ?? "ok")]
      let counter = Counter(label: "warren_api_requests_total", dimensions: dimensions)
      counters[outcome] = counter
      return counter
    }

    mutating func timer(of method: String) -> Timer {
      if let timer = timers[method] { return timer }
      let timer = Timer(label: "warren_api_request_duration_seconds", dimensions: [("method", method)])
      timers[method] = timer
      return timer
    }
  }

  private let known = NIOLockedValueBox(Known())

  func ended(_ method: String, _ code: RPCError.Code?, after duration: Duration) {
    let (counter, timer) = known.withLockedValue { known in
      (known.counter(of: Outcome(method: method, code: code)), known.timer(of: method))
    }
    counter.increment()
    timer.recordNanoseconds(duration.nanoseconds)
  }
}
