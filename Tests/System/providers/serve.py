"""Runs the other side of a provider for ProviderContractTests until it is killed: serve.py PROVIDER DIRECTORY

It writes the settings to the pipe DIRECTORY/ready. Posting an instance's name to their URL `stop` powers the instance
off behind the provider's back, checks its size, and returns its user data."""

import base64
import json
import os
import signal
import subprocess
import sys
import threading
from pathlib import Path
from types import SimpleNamespace

from corbel_dev.lab.libvirt import Libvirt
from corbel_dev.lab.provider import TEMPLATE, Certificates, Provider
from corbel_dev.lab.shell import run

DISK_GIB = 30
SIZE = {"cpus": 1, "memoryMiB": 256, "diskGiB": DISK_GIB}


def webhook(directory: Path, certificates: Certificates):
    """The lab's provider, with hosts that do not boot."""

    def add_host(user_data):
        host = SimpleNamespace(has_power=True, user_data=user_data, disk=SimpleNamespace(remove=lambda: None))
        host.power_on = lambda: setattr(host, "has_power", True)
        host.cut_power = lambda: setattr(host, "has_power", False)
        return host

    def stop(name):
        provider.hosts[name].cut_power()
        return "#cloud-config\n" + json.dumps(provider.hosts[name].user_data)

    provider = Provider(certificates, add_host)
    return provider.infrastructure, TEMPLATE, provider.credentials, {"token": "wrong"}, stop


def libvirt(directory: Path, certificates: Certificates):
    def stop(name):
        server.virsh("destroy", name)
        assert f">{DISK_GIB << 30}</capacity>" in server.virsh("vol-dumpxml", server.pool / f"{name}.qcow2")
        run("osirrox", "-indev", server.pool / f"{name}.iso", "-extract", "/user-data", directory / name)
        return (directory / name).read_text()

    server = Libvirt(directory, certificates)
    server.virsh("vol-create-as", "machines", "system", "1GiB", "--format=qcow2")
    other = Certificates(directory / "other", certificates.address)
    wrong = {file.name: file.read_text() for file in [other.certificate, other.key]}
    return server.infrastructure, TEMPLATE | SIZE, server.credentials, wrong, stop


def vsphere(directory: Path, certificates: Certificates):
    def stop(name):
        print(name, file=server.stdin, flush=True)
        machine = json.loads(server.stdout.readline())
        devices = machine["Hardware"]["Device"]
        assert [device["CapacityInKB"] for device in devices if "CapacityInKB" in device] == [DISK_GIB << 20]
        assert sum("MacAddress" in device for device in devices) == 1
        options = {option["Key"]: option["Value"] for option in machine["ExtraConfig"]}
        return base64.b64decode(options["guestinfo.userdata"]).decode()

    credentials = {"username": "corbel", "password": "a<b&c"}
    server = subprocess.Popen(
        ["vcsim", certificates.certificate, certificates.key, credentials["password"]],
        text=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env=os.environ | {"TMPDIR": directory},
    )
    settings = {
        "provider": "VSphere",
        "endpoint": f"https://{server.stdout.readline().strip()}",
        "folder": "/DC0/vm",
        "resourcePool": "/DC0/host/DC0_C0/Resources",
        "storage": "/DC0/datastore/LocalDS_0",
    }
    template = SIZE | {"image": "/DC0/vm/DC0_C0_RP0_VM0", "network": "/DC0/network/DC0_DVPG0"}
    return settings, template, credentials, {"password": "wrong"}, stop


def aws(directory: Path, certificates: Certificates):
    import boto3
    from moto import server as moto
    from moto import settings
    from werkzeug.serving import make_server

    def client(service, key_id="any", secret="any"):
        return boto3.client(
            service,
            "eu-west-1",
            endpoint_url=url,
            verify=str(certificates.ca),
            aws_access_key_id=key_id,
            aws_secret_access_key=secret,
        )

    def stop(name):
        [found] = ec2.describe_instances(Filters=[{"Name": "tag:Name", "Values": [name]}])["Reservations"]
        [instance] = found["Instances"]
        [disk] = instance["BlockDeviceMappings"]
        assert ec2.describe_volumes(VolumeIds=[disk["Ebs"]["VolumeId"]])["Volumes"][0]["Size"] == DISK_GIB
        ec2.stop_instances(InstanceIds=[instance["InstanceId"]])
        attribute = ec2.describe_instance_attribute(InstanceId=instance["InstanceId"], Attribute="userData")
        return base64.b64decode(attribute["UserData"]["Value"]).decode()

    server = make_server(
        certificates.address,
        0,
        moto.DomainDispatcherApplication(moto.create_backend_app),
        threaded=True,
        ssl_context=(certificates.certificate, certificates.key),
    )
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"https://{certificates.address}:{server.port}"
    iam = client("iam")
    iam.create_user(UserName="corbel")
    policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "ec2:*", "Resource": "*"}]}
    iam.put_user_policy(UserName="corbel", PolicyName="ec2", PolicyDocument=json.dumps(policy))
    key = iam.create_access_key(UserName="corbel")["AccessKey"]
    credentials = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
    # From here on, moto verifies signatures.
    settings.INITIAL_NO_AUTH_ACTION_COUNT = 0
    ec2 = client("ec2", *credentials.values())
    template = {
        "image": ec2.register_image(Name="corbel")["ImageId"],
        "instanceType": "m5.large",
        "diskGiB": DISK_GIB,
        "network": ec2.describe_subnets()["Subnets"][0]["SubnetId"],
    }
    infrastructure = {"provider": "AWS", "region": "eu-west-1", "endpoint": url}
    return infrastructure, template, credentials, {"AWS_SECRET_ACCESS_KEY": "wrong"}, stop


def gcp(directory: Path, certificates: Certificates):
    from .compute import Compute

    def credentials(key):
        account = {"client_email": "corbel@example.com", "private_key": key, "token_uri": f"{server.url}/token"}
        return {"key.json": json.dumps(account)}

    def stop(name):
        instance = server.instances[name]
        instance["status"] = "TERMINATED"
        assert instance["disks"][0]["initializeParams"]["diskSizeGb"] == str(DISK_GIB)
        return {item["key"]: item["value"] for item in instance["metadata"]["items"]}["user-data"]

    server = Compute(certificates)
    settings = {"provider": "GCP", "project": "shops", "zone": "europe-west1-b", "endpoint": server.url}
    template = TEMPLATE | {"instanceType": "e2-standard-2", "diskGiB": DISK_GIB}
    return settings, template, credentials(server.key), credentials(run("openssl", "genrsa", "2048")), stop


def main(provider: str, directory: Path):
    certificates = Certificates(directory / "pki", "127.0.0.1")
    start = {"Webhook": webhook, "Libvirt": libvirt, "VSphere": vsphere, "AWS": aws, "GCP": gcp}[provider]
    infrastructure, template, credentials, wrong, stop = start(directory, certificates)
    credentials = credentials | {"ca.crt": certificates.ca.read_text()}
    (directory / "ready").write_text(
        json.dumps(
            {
                "infrastructure": infrastructure,
                "template": template,
                "credentials": credentials,
                "wrongCredentials": credentials | wrong,
                "stop": certificates.serve(lambda _, name: (200, stop(name))),
            }
        )
    )
    signal.pause()


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
