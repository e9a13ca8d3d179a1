package memlimit

import (
	"testing"
	"testing/fstest"
)

func TestCgroupLimit(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"none":        {nil, None},
		"version 2":   {map[string]string{"proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/memory.max": "max\n", "sys/fs/cgroup/a/memory.max": "700\n"}, 700},
		"memory.high": {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "700\n", "sys/fs/cgroup/memory.high": "600\n"}, 600},
		"version 1, in a container": {map[string]string{
			"proc/self/cgroup": "5:cpu:/\n4:blkio,memory:/docker/1f\n0::/\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "500\n",
		}, 500},
		"version 1, with the limit on a hidden parent": {map[string]string{
			"proc/self/cgroup": "4:memory:/ecs/task/1f\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
			"sys/fs/cgroup/memory/memory.stat": "cache 7\nhierarchical_memory_limit 400\n",
		}, 400},
	} {
		root := fstest.MapFS{}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := cgroupLimit(root); got != c.want {
			t.Errorf("%s: the limit is %d, not %d", name, got, c.want)
		}
	}
}

func TestUnusedMemory(t *testing.T) {
	for text, want := range map[string]int64{
		"MemTotal:   900 kB\nMemFree:   100 kB\nMemAvailable:   300 kB\n": 300 << 10,
		"MemTotal:   900 kB\nMemFree:   100 kB\n":                         None,
	} {
		root := fstest.MapFS{"proc/meminfo": &fstest.MapFile{Data: []byte(text)}}
		if got := unusedMemory(root); got != want {
			t.Errorf("%q gives %d, not %d", text, got, want)
		}
	}
}
