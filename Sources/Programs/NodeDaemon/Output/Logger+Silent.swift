package import Logging

extension Logger {
  package static let silent = Logger(label: "warren") { _ in SwiftLogNoOpLogHandler() }
}
