package sign

// TeamMark is the account that stands for a ledger's team in grants. No key signs for it: it has the SHA-256 of "the team" in place of
// a descriptor's hash.
const TeamMark = "ag1qxjet3qhjgkxj5rqxgsfmx3rzmvwq94qphgspvg4zv4tza2qjvpecg32cuy"
