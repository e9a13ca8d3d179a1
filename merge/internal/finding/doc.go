// Package finding describes what is wrong with a merge. A merge signs nothing while it has a finding that no choice settles.
package finding
