"""The seed of a run's random choices. A suite prints it as `SEED=N`, which `make qualify` records."""

import os
import random

SEED = int(os.environ.get("SEED") or random.randrange(1_000_000))
