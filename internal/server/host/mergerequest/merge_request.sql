DIALECT 2;
OWNER MAY NOT (DEPLOY, WRITE);

-- branch and target are the ids of branches. name is the name that the branch had for its author.
CREATE TABLE request (
  number INTEGER PRIMARY KEY,
  branch TEXT NOT NULL CHECK (length(branch) = 64),
  name   TEXT NOT NULL CHECK (length(name) <= 100),
  target TEXT NOT NULL CHECK (length(target) = 64)
);

-- Any writer can append an entry. Readers ignore one whose author lacked the right.
CREATE TABLE entry (
  number   INTEGER NOT NULL REFERENCES request (number),
  position INTEGER NOT NULL,
  kind     TEXT NOT NULL,
  author   TEXT NOT NULL,
  created  INTEGER NOT NULL,
  height   INTEGER NOT NULL,
  title    TEXT NOT NULL,
  body     TEXT NOT NULL,
  path     TEXT NOT NULL,
  source   TEXT NOT NULL CHECK (length(source) IN (0, 64)),
  effect   TEXT NOT NULL CHECK (length(effect) IN (0, 64)),
  PRIMARY KEY (number, position)
);

CREATE ACTION append(:number INTEGER, :kind TEXT, :title TEXT, :body TEXT, :path TEXT, :source TEXT, :effect TEXT) PRIVATE RETURNS (position INTEGER) AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM request WHERE number = :number) ELSE 'there is no such merge request';
  REQUIRE length(:title) <= 200 ELSE 'a title has at most 200 characters';
  REQUIRE length(:body) <= 10000 ELSE 'a description or comment has at most 10,000 characters';
  REQUIRE length(:path) <= 1000 ELSE 'the path of a row has at most 1,000 characters';
  LET :position = (SELECT coalesce(max(position), 0) + 1 FROM entry WHERE number = :number);
  INSERT INTO entry VALUES (:number, :position, :kind, @caller, @created, @height, :title, :body, :path, :source, :effect);
  RETURN :position;
END;

CREATE ACTION open(:title TEXT, :description TEXT, :branch TEXT, :name TEXT, :target TEXT, :source TEXT) PUBLIC RETURNS (number INTEGER) AS
BEGIN
  REQUIRE trim(:title) <> '' ELSE 'a merge request needs a title';
  LET :number = (SELECT coalesce(max(number), 0) + 1 FROM request);
  INSERT INTO request VALUES (:number, :branch, :name, :target);
  LET :position = CALL append(:number, 'opened', :title, :description, '', :source, '');
  EMIT opened(number => :number, position => :position, by => @caller, title => :title, branch => :name, source => :source);
  RETURN :number;
END;

-- An empty title or description stays as it is.
CREATE ACTION amend(:number INTEGER, :source TEXT, :title TEXT DEFAULT '', :description TEXT DEFAULT '') PUBLIC AS
BEGIN
  LET :position = CALL append(:number, 'updated', :title, :description, '', :source, '');
  EMIT updated(number => :number, position => :position, by => @caller, source => :source);
END;

CREATE ACTION comment(:number INTEGER, :body TEXT, :path TEXT DEFAULT '') PUBLIC AS
BEGIN
  REQUIRE trim(:body) <> '' ELSE 'the comment is empty';
  LET :position = CALL append(:number, 'commented', '', :body, :path, '', '');
  EMIT commented(number => :number, position => :position, by => @caller, body => :body, path => :path);
END;

CREATE ACTION approve(:number INTEGER, :source TEXT, :effect TEXT DEFAULT '') PUBLIC AS
BEGIN
  LET :position = CALL append(:number, 'approved', '', '', '', :source, :effect);
  EMIT approved(number => :number, position => :position, by => @caller, source => :source);
END;

CREATE ACTION refuse(:number INTEGER, :body TEXT DEFAULT '') PUBLIC AS
BEGIN
  LET :position = CALL append(:number, 'refused', '', :body, '', '', '');
  EMIT refused(number => :number, position => :position, by => @caller, body => :body);
END;

CREATE ACTION withdraw(:number INTEGER, :body TEXT DEFAULT '') PUBLIC AS
BEGIN
  LET :position = CALL append(:number, 'withdrawn', '', :body, '', '', '');
  EMIT withdrawn(number => :number, position => :position, by => @caller, body => :body);
END;

CREATE ACTION finish(:number INTEGER, :source TEXT) PUBLIC AS
BEGIN
  LET :position = CALL append(:number, 'merged', '', '', '', :source, '');
  EMIT merged(number => :number, position => :position, by => @caller, source => :source);
END;

-- The owner can remove the text of an entry, so that it can be erased, but cannot write another one.
CREATE ACTION redact(:number INTEGER, :position INTEGER) OWNER AS
BEGIN
  UPDATE entry SET title = CASE title WHEN '' THEN '' ELSE '(removed)' END, body = '(removed)', path = '' WHERE number = :number AND position = :position;
END;
