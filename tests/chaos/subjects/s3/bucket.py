"""SeaweedFS on loopback, behind a relay that injects faults."""

import contextlib
import http.client
import http.server
import json
import os
import re
import subprocess
import threading

from harness.node import LOOPBACK

KEY, SECRET, TOKEN = "made-up-key", "made-up-secret", "made-up-token"
# The relay also plays the Security Token Service. The padding makes the body arrive in several reads.
ROLE = f"""<AssumeRoleWithWebIdentityResponse>{" " * 4_000_000}<AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>{KEY}</AccessKeyId><SecretAccessKey>{SECRET}</SecretAccessKey><SessionToken>{TOKEN}</SessionToken>
<Expiration>2100-01-01T00:00:00Z</Expiration>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"""


def isolate(port, work):
    """Keeps all child processes away from real credentials, proxies and instance metadata."""
    for name in list(os.environ):
        if name.upper().startswith("AWS_") or name.upper().endswith("_PROXY"):
            del os.environ[name]
    absent = os.path.join(work, "absent")
    # By name, because the SDK uses path-style URLs for an address without being asked.
    os.environ.update(AWS_ENDPOINT_URL_S3=f"http://localhost:{port}", AWS_EC2_METADATA_DISABLED="true")
    os.environ.update(AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, AWS_REGION="eu-west-1")
    os.environ.update(AWS_CONFIG_FILE=absent, AWS_SHARED_CREDENTIALS_FILE=absent, HOME=work, TMPDIR=work)


class Relay(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()

    def relay(self):
        bucket = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        bucket.requests.append(self.path)
        bucket.answers.wait()
        is_commit = "If-None-Match" in self.headers
        if is_commit and bucket.has_rival:
            bucket.send("PUT", self.path.partition("?")[0], b"rival")
        if b"Action=AssumeRoleWithWebIdentity" in body[:100]:
            status, headers, body = 200, {}, ROLE.encode()
        elif bucket.refuses is not None and bucket.refuses in self.path:
            status, headers, body = 500, {}, b"<Error><Code>InternalError</Code><Message>injected</Message></Error>"
        else:
            # SeaweedFS did not issue this session, so the relay vouches for it.
            if self.headers["X-Amz-Security-Token"] == TOKEN:
                del self.headers["X-Amz-Security-Token"], self.headers["Authorization"]
            status, headers, body = bucket.send(self.command, self.path, body, dict(self.headers))
        if is_commit and bucket.loses_answer:
            bucket.loses_answer, self.close_connection = False, True
            return
        self.send_response_only(status)
        headers.pop("Transfer-Encoding", None)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = relay


class Bucket(http.server.ThreadingHTTPServer):
    """Takes nine ports. The test's own requests are anonymous, and go directly to SeaweedFS."""

    def __init__(self, weed, port, work):
        super().__init__((LOOPBACK, port), Relay)
        isolate(port, work)
        self.requests, self.refuses, self.answers = [], None, threading.Event()
        self.answers.set()
        # What happens to the request that makes a backup visible.
        self.loses_answer = self.has_rival = False
        config = os.path.join(work, "s3.json")
        user = {"name": "kv", "actions": ["Admin"], "credentials": [{"accessKey": KEY, "secretKey": SECRET}]}
        with open(config, "w", encoding="utf-8") as file:
            json.dump({"identities": [{"name": "anonymous", "actions": ["Admin"]}, user]}, file)
        command = [weed, "server", f"-dir={work}", f"-ip={LOOPBACK}", f"-ip.bind={LOOPBACK}", "-master.telemetry=false"]
        command += ["-master.volumeSizeLimitMB=256", "-volume.max=30", f"-filer.localSocket={work}/filer.sock", "-s3"]
        command += [f"-s3.ip.bind={LOOPBACK}", f"-s3.config={config}", f"-s3.localSocket={work}/s3.sock"]
        command += ["-s3.port.iceberg=0"]
        for at, part in enumerate(("s3", "master", "volume", "filer")):
            command += [f"-{part}.port={port + 1 + at}", f"-{part}.port.grpc={port + 5 + at}"]
        with open(os.path.join(work, "weed.log"), "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, cwd=work)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def use_role(self):
        """Later processes get their credentials as a service account in Kubernetes does."""
        token = os.path.join(os.environ["HOME"], "token")
        with open(token, "w", encoding="utf-8") as file:
            file.write(TOKEN)
        del os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
        os.environ.update(AWS_WEB_IDENTITY_TOKEN_FILE=token, AWS_ROLE_ARN="arn:aws:iam::000000000000:role/made-up")
        os.environ.update(AWS_ENDPOINT_URL_STS=f"http://localhost:{self.server_port}")

    def send(self, method, path, body=None, headers=None):
        with contextlib.closing(http.client.HTTPConnection(LOOPBACK, self.server_port + 1, timeout=60)) as connection:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, dict(response.getheaders()), response.read()

    def keys(self, query):
        status, _, body = self.send("GET", f"/bucket?{query}")
        if status != 200:
            raise OSError(f"listing {query} failed: {body}")
        return re.findall("<Key>(.*?)</Key>", body.decode())

    def close(self):
        self.process.kill()
        self.process.wait()
