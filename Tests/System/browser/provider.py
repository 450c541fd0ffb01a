"""An OpenID Connect provider with a single user, on another origin than the hub."""

import base64
import json
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit


def base64url(content):
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()


class Provider:
    """The authorization code is the sign-in's nonce. One key is used for TLS and for signing tokens."""

    def __init__(self, directory):
        self.certificate, self.key = directory / "provider.pem", directory / "provider.key"
        self._openssl(
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-keyout",
            self.key,
            "-out",
            self.certificate,
            "-days",
            "2",
            "-subj",
            "/CN=provider",
            "-addext",
            "subjectAltName=DNS:localhost",
        )
        provider = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                address = urlsplit(self.path)
                self._send(*provider.respond(address.path, dict(parse_qsl(address.query))))

            def do_POST(self):
                form = self.rfile.read(int(self.headers["Content-Length"])).decode()
                self._send(*provider.respond(self.path, dict(parse_qsl(form))))

            def _send(self, content_type, text):
                self.send_response(200)
                self.send_header("Content-Type", content_type)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_):
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        # Handshake in the connection's thread, so that an idle connection does not block the others.
        self._server.socket = context.wrap_socket(self._server.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"https://localhost:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def stop(self):
        self._server.shutdown()
        self._server.server_close()

    def respond(self, path, fields):
        """Returns the content type and the body of a response."""
        if path == "/authorize":
            address = f"{fields['redirect_uri']}?code={fields['nonce']}&state={fields['state']}"
            return "text/html", f"<a href='{address}'>Continue as ada</a>"
        if path == "/token":
            return "application/json", json.dumps({"id_token": self._token(fields["code"])})
        if path == "/keys":
            modulus = self._openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().strip().split("=")[1]
            key = {"kty": "RSA", "kid": "one", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}
            return "application/json", json.dumps({"keys": [key]})
        return "application/json", json.dumps(
            {
                "issuer": self.url,
                "jwks_uri": self.url + "/keys",
                "authorization_endpoint": self.url + "/authorize",
                "token_endpoint": self.url + "/token",
            }
        )

    def _token(self, nonce):
        claims = {"iss": self.url, "aud": "corbel", "sub": "ada", "exp": int(time.time()) + 3600, "nonce": nonce}
        parts = [{"alg": "RS256", "kid": "one"}, claims]
        signed = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        return signed + "." + base64url(self._openssl("dgst", "-sha256", "-sign", self.key, input=signed.encode()))

    @staticmethod
    def _openssl(*arguments, input=None):
        return subprocess.run(["openssl", *arguments], check=True, capture_output=True, input=input).stdout
