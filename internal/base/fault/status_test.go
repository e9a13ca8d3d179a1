package fault

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
)

func TestErrorsMatchTheirClassAndCode(t *testing.T) {
	t.Parallel()
	missing := fmt.Errorf("switching: %w", New(NoSuchBranch, "", "there is no branch eu"))
	if !errors.Is(missing, ClassNotFound) || !errors.Is(missing, Code(NoSuchBranch)) || errors.Is(missing, ClassDenied) || errors.Is(missing, Code(NoLedger)) {
		t.Error("a wrapped error matches other targets than its class and its code")
	}
	full := fmt.Errorf("storing: %w", MarkOS(syscall.ENOSPC))
	if e, ok := errors.AsType[*Error](full); !ok || e.Code() != DiskUnwritable || !errors.Is(full, ClassLocal) || !errors.Is(full, syscall.ENOSPC) {
		t.Errorf("a full disk is %v", e)
	}
	if Of(full) != nil {
		t.Error("a failure of this machine counts as a verdict")
	}
}

func TestStatusOf(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]Status{
		NoSuchBranch:    {3, 404, "3D000"},
		UniqueViolation: {7, 422, "23505"},
		DeployOutdated:  {7, 409, "55000"},
		Unauthenticated: {5, 401, "XX000"},
		"AG7701":        Internal,
		"":              Internal,
	} {
		if got := StatusOf(code); got != want {
			t.Errorf("%q has the status %v, want %v", code, got, want)
		}
	}
}
