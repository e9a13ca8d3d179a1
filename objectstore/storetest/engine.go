package storetest

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const id, secret = "test", "test-secret"

// engines start an S3 engine that keeps its data in dir and answers at an address. The names are those of their programs.
var engines = map[string]func(t *testing.T, dir, at string){
	"versitygw": func(t *testing.T, dir, at string) {
		start(t, "versitygw", "--quiet", "--access", id, "--secret", secret, "--port", at, "posix", "--versioning-dir", t.TempDir(), dir)
	},
	"minio":   func(t *testing.T, dir, at string) { start(t, "minio", "server", "--quiet", "--address", at, dir) },
	"weed":    seaweed,
	"radosgw": ceph,
}

// start runs a program until the test ends. If the test fails, it logs the end of what the program printed.
func start(t *testing.T, name string, args ...string) {
	t.Helper()
	out, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(name, args...)
	c.Env = append(os.Environ(), "MINIO_ROOT_USER="+id, "MINIO_ROOT_PASSWORD="+secret, "MINIO_UPDATE=off", "MINIO_CALLHOME_ENABLE=off",
		"AWS_ACCESS_KEY_ID="+id, "AWS_SECRET_ACCESS_KEY="+secret)
	c.Stdout, c.Stderr = out, out
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_, _, _ = c.Process.Kill(), c.Wait(), out.Close() // it was killed
		if said, _ := os.ReadFile(out.Name()); t.Failed() {
			t.Logf("%s said: %s", name, said[max(0, len(said)-2000):])
		}
	})
}

// freePort returns a port of this machine that was free a moment ago.
func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
}

// seaweed starts SeaweedFS. Its master would report statistics to its makers.
func seaweed(t *testing.T, dir, at string) {
	_, port, _ := net.SplitHostPort(at)
	args := []string{"server", "-dir=" + dir, "-ip=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100", "-s3", "-s3.port=" + port, "-s3.port.grpc=" + freePort(t)}
	for _, part := range []string{"master", "volume", "filer"} {
		args = append(args, "-"+part+".port="+freePort(t), "-"+part+".port.grpc="+freePort(t))
	}
	start(t, "weed", args...)
}

// ceph starts a cluster of one monitor, one disk in memory and one gateway.
func ceph(t *testing.T, dir, at string) {
	const fsid = "292d4c08-e577-49d8-8e44-8fb7b04fd97e"
	config, monitor := filepath.Join(dir, "ceph.conf"), "v1:127.0.0.1:"+freePort(t)
	text := fmt.Sprintf(`[global]
fsid = %[1]s
mon_host = %[2]s
public_addr = 127.0.0.1
ms_bind_msgr2 = false
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
osd_pool_default_size = 1
osd_pool_default_pg_num = 1
osd_pool_default_pgp_num = 1
osd_pool_default_pg_autoscale_mode = off
rgw_rados_pool_pg_num_min = 1
osd_crush_chooseleaf_type = 0
osd_class_update_on_start = false
osd_crush_update_on_start = false
osd_objectstore = memstore
mon_data_avail_crit = 0
run_dir = %[3]s
admin_socket =
log_file = /dev/null
mon_cluster_log_file = /dev/null
mon_data = %[3]s/mon
osd_data = %[3]s/osd
rgw_data = %[3]s
rgw_frontends = beast endpoint=%[4]s tcp_nodelay=1
`, fsid, monitor, dir, at)
	if err := cmp.Or(os.WriteFile(config, []byte(text), 0o600), os.Mkdir(filepath.Join(dir, "osd"), 0o700)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CEPH_CONF", config)
	run := func(name string, args ...string) {
		ctx, cancel := context.WithTimeout(t.Context(), startWait)
		defer cancel()
		if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	monitors := filepath.Join(dir, "monmap")
	run("monmaptool", "--create", "--fsid", fsid, "--addv", "a", "["+monitor+"]", monitors)
	run("ceph-mon", "--mkfs", "-i", "a", "--monmap", monitors)
	start(t, "ceph-mon", "-f", "-i", "a")
	run("ceph", "osd", "create")
	// An OSD that places itself may do so before it knows the id of the cluster, and then exits.
	run("ceph", "osd", "crush", "add", "osd.0", "1", "root=default")
	run("ceph-osd", "--mkfs", "-i", "0")
	start(t, "ceph-osd", "-f", "-i", "0")
	run("radosgw-admin", "user", "create", "--uid", id, "--display-name", id, "--access-key", id, "--secret", secret)
	start(t, "radosgw", "-f", "-n", "client.rgw.a")
}

// startWait is how long an engine may take to start.
const startWait = 5 * time.Minute

// Engine starts an S3 engine on an empty folder. AERGO_ENGINE names its program: versitygw, minio, weed (SeaweedFS) or radosgw
// (Ceph). Without the variable it is minio or versitygw, and without both the test is skipped. Engine returns the address of a new
// bucket, and sets the environment of the test as a user would.
func Engine(t *testing.T) (address string) {
	t.Helper()
	tier.Needs(t)
	name := os.Getenv("AERGO_ENGINE")
	for _, usual := range []string{"minio", "versitygw"} {
		if _, err := exec.LookPath(usual); name == "" && err == nil {
			name = usual
		}
	}
	if name == "" && os.Getenv("AERGO_REQUIRE_JUDGES") == "" {
		t.Skip("this test needs an S3 engine on the PATH: versitygw, or minio (conda-forge has it as minio-server)")
	}
	if _, err := exec.LookPath(name); err != nil || engines[name] == nil {
		t.Fatalf("there is no S3 engine %q. Install versitygw, minio, weed (conda-forge: seaweedfs) or radosgw (Debian: radosgw ceph-mon ceph-osd)", name)
	}
	at := "127.0.0.1:" + freePort(t)
	engines[name](t, t.TempDir(), at)
	client, err := minio.New(at, &minio.Options{Creds: credentials.NewStaticV4(id, secret, ""), Region: "us-east-1", MaxRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		if err = client.MakeBucket(context.Background(), "ledgers", minio.MakeBucketOptions{}); err == nil {
			break
		}
		if there, _ := client.BucketExists(context.Background(), "ledgers"); there { // the answer was lost
			break
		}
		if time.Since(began) > startWait {
			t.Fatalf("the S3 engine does not answer: %v", err)
		}
	}
	awaitWrites(t, client, "ledgers")
	Isolate(t, "http://"+at)
	for name, value := range map[string]string{"AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret} {
		t.Setenv(name, value)
	}
	return "s3://ledgers"
}

// awaitWrites returns when a bucket takes objects. A new SeaweedFS takes the first one at once, and then holds all writes for 15 seconds.
func awaitWrites(t *testing.T, client *minio.Client, bucket string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), startWait)
	defer cancel()

	for _, name := range []string{"first", "second"} {
		content := strings.NewReader(name)
		if _, err := client.PutObject(ctx, bucket, name, content, content.Size(), minio.PutObjectOptions{}); err != nil {
			t.Fatalf("the S3 engine takes no object: %v", err)
		}
		if err := client.RemoveObject(ctx, bucket, name, minio.RemoveObjectOptions{}); err != nil {
			t.Fatalf("the S3 engine removes no object: %v", err)
		}
	}
}

// Isolate hides the user's AWS settings from a test and its processes, switches the metadata service off, and sends the requests
// for all AWS services to one endpoint.
func Isolate(t *testing.T, endpoint string) {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "") // restores it after the test
			_ = os.Unsetenv(name)
		}
	}
	dir := t.TempDir()
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "credentials"))
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", endpoint)
	for _, service := range []string{"", "_STS", "_SSO", "_SSO_OIDC", "_SIGNIN"} {
		t.Setenv("AWS_ENDPOINT_URL"+service, endpoint)
	}
	t.Setenv("AWS_REGION", "us-east-1")
}
