"""Orders a delivery from a gateway and follows it: python gateway_client.py URL NAME FROM TO."""

import json
import os
import sys
import time
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

url, name, source, target = sys.argv[1:]
headers = {"Authorization": f"Bearer {os.environ['SWARM_GATEWAY_TOKEN']}"}
body = json.dumps({"stops": [{"place": source, "action": "load"}, {"place": target, "action": "unload"}]}).encode()
submission = Request(f"{url}/tasks/{quote(name, safe='')}", body, headers, method="PUT")
state, endings = "", ("done", "failed", "cancelled")

while state not in endings:
    try:  # listen first, so that no event is missed; repeating the submission is safe, and returns the state
        with urlopen(Request(f"{url}/events", headers=headers), timeout=30) as stream:
            state = json.load(urlopen(submission, timeout=30))["state"]
            while state not in endings and (line := stream.readline()):
                if line.startswith(b"data:") and (event := json.loads(line[5:]))["task"] == name:
                    print(event["time_s"], state := event["kind"], event["robot"], event["detail"])
    except (OSError, HTTPException) as error:
        if isinstance(error, HTTPError) and error.code not in (429, 503):
            sys.exit("\n".join(json.load(error)["problems"]))
        time.sleep(1)
print(name, "is", state)
