# The lab's host, for `make quickstart` without root and for the devcontainer. The container must be privileged.
FROM python:3.15-slim-bookworm

COPY setup.sh debian-packages.txt /opt/clusterspec/
# The checkout belongs to another user than root, so Git would refuse to read it.
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends kmod make \
    && /opt/clusterspec/setup.sh python3 - host \
    && git config --system safe.directory '*' \
    && ln -s /volume/labs /var/lib/clusterspec \
    && rm -rf /var/lib/apt/lists/*
COPY .devcontainer/entrypoint.sh /opt/clusterspec/

# The nodes cannot keep image layers on the container's own file system. They hard-link them from the cache, so one
# volume at /volume holds both.
ENV CLUSTERSPEC_CACHE=/volume/cache LANG=C.UTF-8
LABEL clusterspec.lab=host
ENTRYPOINT ["/opt/clusterspec/entrypoint.sh"]
CMD ["wait"]
