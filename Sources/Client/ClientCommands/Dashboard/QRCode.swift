import ClientKit
import CommandKit

enum QRCode {
  /// Draws a login link for a phone's camera, if standard output is a terminal.
  static func show(_ link: String) async {
    guard Terminal.size(of: .output) != nil else { return }
    guard LocalProgram.isInstalled("qrencode") else {
      return Terminal.note("note: with qrencode installed, links are also shown as a QR code")
    }
    // ANSIUTF8 sets its own colours, so the code is dark on light in every theme.
    let arguments = ["--type=ANSIUTF8", "--margin=2"]
    if let code = try? await LocalProgram.filter(link, with: "qrencode", arguments, to: "draw the link") {
      Terminal.write(code)
    }
  }
}
