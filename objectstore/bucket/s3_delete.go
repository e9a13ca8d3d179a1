package bucket

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Delete implements objectstore.Bucket. In a bucket with versions, deleting a name alone would keep the bytes.
func (s s3) Delete(ctx context.Context, names ...string) error {
	keys := slicesx.Map(names, func(name string) string { return s.prefix + name })
	return s.send(ctx, retry.Passing, func() error {
		versioned, err := s.versioned(ctx)
		if err != nil {
			return err
		}
		if !versioned {
			return s.remove(ctx, slicesx.Map(keys, func(key string) minio.ObjectInfo { return minio.ObjectInfo{Key: key} }), nil)
		}
		var versions []minio.ObjectInfo
		gone := slicesx.Set(keys)
		for _, prefix := range commonPrefixes(keys) {
			if err := s.each(ctx, minio.ListObjectsOptions{Prefix: prefix, Recursive: true, WithVersions: true}, func(v minio.ObjectInfo) {
				if gone[v.Key] {
					versions = append(versions, v)
				}
			}); err != nil {
				return err
			}
		}
		_, err = s.removeVersions(ctx, versions)
		return err
	})
}

// Purge implements objectstore.Purger.
func (s s3) Purge(ctx context.Context, folder string) (names []string, err error) {
	err = s.send(ctx, retry.Passing, func() error {
		if versioned, err := s.versioned(ctx); err != nil || !versioned {
			return err
		}
		var versions []minio.ObjectInfo
		deleted := map[string]bool{}
		if err := s.each(ctx, minio.ListObjectsOptions{Prefix: s.prefix + folder, WithVersions: true}, func(v minio.ObjectInfo) {
			versions = append(versions, v)
			deleted[v.Key] = deleted[v.Key] || v.IsLatest && v.IsDeleteMarker
		}); err != nil {
			return err
		}
		locked, err := s.removeVersions(ctx, slices.DeleteFunc(versions, func(v minio.ObjectInfo) bool { return !deleted[v.Key] }))
		names = slicesx.Map(slices.Sorted(maps.Keys(locked)), func(key string) string { return strings.TrimPrefix(key, s.prefix) })
		return err
	})
	return names, err
}

// versioned reports whether the bucket may have old versions of objects.
func (s s3) versioned(ctx context.Context) (bool, error) {
	versioning, err := s.client.GetBucketVersioning(ctx, s.bucket)
	switch e := responseOf(err); {
	case e.StatusCode == http.StatusNotImplemented, e.StatusCode == http.StatusMethodNotAllowed: // the engine has no versions
		return false, nil
	case e.Code == minio.AccessDenied:
		return false, fault.New(fault.PermissionDenied, "Allow s3:GetBucketVersioning. For a bucket with versions, also allow s3:ListBucketVersions and s3:DeleteObjectVersion.",
			"the S3 server %s does not say whether the bucket %s keeps old versions, so erased values could stay there: %w", s.client.EndpointURL().Host, s.bucket, err)
	}
	return versioning.Status != "", err
}

// commonPrefixes returns for each folder the longest prefix of its keys. Under a lock, a whole folder has very many versions.
func commonPrefixes(keys []string) map[string]string {
	prefixes := map[string]string{}
	for _, key := range keys {
		common, ok := prefixes[path.Dir(key)]
		if !ok {
			common = key
		}
		for !strings.HasPrefix(key, common) {
			common = common[:len(common)-1]
		}
		prefixes[path.Dir(key)] = common
	}
	return prefixes
}

// removeVersions deletes objects, given all their versions. An object that a lock keeps is hidden behind a delete marker.
func (s s3) removeVersions(ctx context.Context, versions []minio.ObjectInfo) (locked map[string]bool, err error) {
	locked = map[string]bool{}
	contents := slices.DeleteFunc(slices.Clone(versions), func(v minio.ObjectInfo) bool { return v.IsDeleteMarker })
	if err := s.remove(ctx, contents, locked); err != nil {
		return nil, err
	}
	var markers []minio.ObjectInfo
	for _, v := range versions {
		switch {
		case !locked[v.Key] && v.IsDeleteMarker:
			markers = append(markers, v)
		case locked[v.Key] && v.IsLatest && !v.IsDeleteMarker:
			markers = append(markers, minio.ObjectInfo{Key: v.Key}) // deleting without a version adds a marker
		}
	}
	return locked, s.remove(ctx, markers, nil)
}

// remove deletes objects or versions. Unless locked is nil, a lock is no error, and adds the key there.
func (s s3) remove(ctx context.Context, objects []minio.ObjectInfo, locked map[string]bool) (err error) {
	queue := make(chan minio.ObjectInfo)
	go func() { // RemoveObjects reads to the end, also after an error
		defer close(queue)
		for _, o := range objects {
			queue <- o
		}
	}()
	for failed := range s.client.RemoveObjects(ctx, s.bucket, queue, minio.RemoveObjectsOptions{}) {
		if locked != nil && isLocked(failed.Err) {
			locked[failed.ObjectName] = true
		} else if responseOf(failed.Err).Code != minio.NoSuchKey {
			err = cmp.Or(err, failed.Err)
		}
	}
	return err
}

// isLocked reports whether Object Lock has refused a deletion. Only the text tells that from a missing right.
func isLocked(err error) bool {
	text := strings.ToLower(responseOf(err).Message)
	return strings.Contains(text, "object lock") || strings.Contains(text, "worm protected")
}
