-- The issue tracker's own tables, with the triggers that mark each change for `charter application sync`.
PRAGMA journal_mode = WAL;

CREATE TABLE users (name text PRIMARY KEY, active boolean);
CREATE TABLE teams (name text PRIMARY KEY);
CREATE TABLE memberships (
  team text REFERENCES teams ON DELETE CASCADE,
  user text REFERENCES users ON DELETE CASCADE,
  PRIMARY KEY (team, user)
);
CREATE TABLE issues (name text PRIMARY KEY, team text REFERENCES teams ON DELETE CASCADE, private boolean);
CREATE TABLE shares (
  issue text REFERENCES issues ON DELETE CASCADE,
  team text,
  user text,
  PRIMARY KEY (issue, user),
  FOREIGN KEY (team, user) REFERENCES memberships ON DELETE CASCADE
);

CREATE TABLE charter_marks (id integer PRIMARY KEY AUTOINCREMENT, changed text);

CREATE TRIGGER user_added AFTER INSERT ON users
  BEGIN INSERT INTO charter_marks (changed) VALUES ('user:' || NEW.name); END;
CREATE TRIGGER user_changed AFTER UPDATE ON users
  BEGIN INSERT INTO charter_marks (changed) VALUES ('user:' || NEW.name); END;
CREATE TRIGGER user_deleted AFTER DELETE ON users
  BEGIN INSERT INTO charter_marks (changed) VALUES ('user:' || OLD.name); END;
CREATE TRIGGER team_added AFTER INSERT ON teams
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || NEW.name); END;
CREATE TRIGGER team_deleted AFTER DELETE ON teams
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || OLD.name); END;
CREATE TRIGGER membership_added AFTER INSERT ON memberships
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || NEW.team); END;
CREATE TRIGGER membership_deleted AFTER DELETE ON memberships
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || OLD.team); END;
CREATE TRIGGER issue_added AFTER INSERT ON issues
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || NEW.team); END;
CREATE TRIGGER issue_changed AFTER UPDATE ON issues
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || OLD.team), ('team:' || NEW.team); END;
CREATE TRIGGER share_added AFTER INSERT ON shares
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || NEW.team); END;
CREATE TRIGGER share_deleted AFTER DELETE ON shares
  BEGIN INSERT INTO charter_marks (changed) VALUES ('team:' || OLD.team); END;
