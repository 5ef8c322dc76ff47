import Foundation

package enum ShellVariables {
  /// Expands `--env` values: a bare name takes its value from this process's environment, or is dropped if unset.
  package static func assignments(_ texts: [String]) -> [String] {
    texts.compactMap { text in
      text.contains("=") ? text : ProcessInfo.processInfo.environment[text].map { "\(text)=\($0)" }
    }
  }
}
