package rowedit

// MaxEdits bounds the rows of one transaction: a person reviews each before signing, and other writers wait while they are tried.
const MaxEdits = 1000
