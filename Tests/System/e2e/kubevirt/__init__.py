"""A site with KubeVirt, and the guests that it runs."""
