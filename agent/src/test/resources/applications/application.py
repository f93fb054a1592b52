"""What the Python applications share. Framework.java describes their arguments and their output."""
import os
import random
import runpy
import sys
import threading
import time
import uuid

CHECKS = sys.argv[1] == "check"
POOLED = "pooled" in sys.argv
ADVISED = "advised" in sys.argv
SNIPPET = os.environ.get("SNIPPET")


def say(*words):
    os.write(1, (" ".join(" ".join(map(str, words)).split()) + "\n").encode())


def from_snippet(name):
    return runpy.run_path(SNIPPET)[name]


def check(name, wanted, body):
    try:
        got = body()
        say("right" if got == wanted else "wrong", name + ":", got)
    except Exception as error:
        say("error", name + ":", error)


def keep_writing(request):
    def work():
        while True:
            time.sleep(random.uniform(0.1, 0.3))
            row = str(uuid.uuid4())
            try:
                request(row)
                say("committed", row)
            except Exception as error:
                say("error", type(error).__name__ + ":", error)

    for _ in range(int(sys.argv[2])):
        threading.Thread(target=work).start()
