DIALECT 2;

-- Any writer can add a stamp. Readers verify it, and ignore one whose block is not in the history.
CREATE TABLE stamped_head (
  number   INTEGER NOT NULL,
  position INTEGER NOT NULL,
  stamp    BLOB NOT NULL,
  PRIMARY KEY (number, position)
);

INVARIANT numbered FOR EACH stamped_head CHECK (number >= 0);

CREATE ACTION store(:number INTEGER, :stamp BLOB) PUBLIC AS
BEGIN
  LET :position = (SELECT coalesce(max(position), 0) + 1 FROM stamped_head WHERE number = :number);
  INSERT INTO stamped_head VALUES (:number, :position, :stamp);
END;
