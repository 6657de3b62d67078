"""The RSA keys of the fake GitHub, for tokens of the kind RS256. They are fixed, since a new key costs more than a story."""
import base64
import hashlib
import json
import math
import pathlib

EXPONENT, BYTES = 65537, 256
KEYS = pathlib.Path(__file__).resolve().parents[2] / "conformance/stacks/keys"
APP_PEM = (KEYS / "corpus.pem").read_text()
# A public key ends with its modulus, and five bytes for the exponent.
APP_MODULUS = int.from_bytes(base64.b64decode((KEYS / "corpus.pub").read_text().split("-----")[2])[-5 - BYTES:-5], "big")
# The key for the tokens of jobs. With eight small primes instead of two large ones, Python signs faster than a process starts.
JOB_PRIMES = [2 ** 256 - less for less in (189, 357, 435, 587, 617, 923, 1053, 1299)]
JOB_MODULUS = math.prod(JOB_PRIMES)
JOB_PARTS = [(p, pow(EXPONENT, -1, p - 1), JOB_MODULUS // p * pow(JOB_MODULUS // p, -1, p)) for p in JOB_PRIMES]


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def unb64(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def pad_digest(text):
    """The number that is signed: PKCS #1 v1.5 with SHA-256."""
    digest = bytes.fromhex("003031300d060960864801650304020105000420") + hashlib.sha256(text.encode()).digest()
    return int.from_bytes(b"\0\1" + digest.rjust(BYTES - 2, b"\xff"), "big")


def is_signed_by_app(token):
    text, _, signature = token.rpartition(".")
    return pow(int.from_bytes(unb64(signature), "big"), EXPONENT, APP_MODULUS) == pad_digest(text)


def sign_job_token(claims):
    text = ".".join(b64(json.dumps(part).encode()) for part in ({"alg": "RS256", "typ": "JWT", "kid": "fake"}, claims))
    number = pad_digest(text)
    signature = sum(pow(number, exponent, prime) * factor for prime, exponent, factor in JOB_PARTS) % JOB_MODULUS
    return text + "." + b64(signature.to_bytes(BYTES, "big"))


JOB_JWK = {"kty": "RSA", "alg": "RS256", "use": "sig", "kid": "fake", "e": "AQAB", "n": b64(JOB_MODULUS.to_bytes(BYTES, "big"))}
