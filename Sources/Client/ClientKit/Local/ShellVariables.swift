import Foundation

package enum ShellVariables {
  /// Expands `--env` values: a bare name takes its value from `variables`, or is dropped if unset.
  package static func assignments(
    _ texts: [String], from variables: [String: String] = ProcessInfo.processInfo.environment
  ) -> [String] {
    texts.compactMap { text in text.contains("=") ? text : variables[text].map { "\(text)=\($0)" } }
  }
}
