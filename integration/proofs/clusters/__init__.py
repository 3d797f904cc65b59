"""``make clusters``: the manual's command lines on Kafka, YARN and Kubernetes, all on one machine."""
