import ClusterModel
import Foundation

extension Lego {
  package func addresses(of names: [String]) async -> String? {
    // Use a separate thread, because getaddrinfo can block until the resolver times out.
    await withCheckedContinuation { continuation in
      Thread.detachNewThread {
        let answers = names.map(Self.lookUp)
        if answers.contains([]) { return continuation.resume(returning: "") }
        let all = Set(answers.flatMap { $0 ?? [] }).sorted().prefix(16)
        continuation.resume(returning: answers.contains(nil) ? nil : all.joined(separator: ", "))
      }
    }
  }

  private static func lookUp(_ name: String) -> [String]? {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var first: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(name, nil, &hints, &first)
    guard code == 0, let first else { return code == EAI_NONAME ? [] : nil }
    defer { freeaddrinfo(first) }
    return sequence(first: first) { $0.pointee.ai_next }.compactMap { entry in
      var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
      let status = getnameinfo(
        entry.pointee.ai_addr, entry.pointee.ai_addrlen, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST)
      return status == 0 ? String(nulTerminated: text) : nil
    }
  }
}
