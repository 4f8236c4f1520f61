/*
 * Terms, streams and boundaries (docs/internals/consensus.md), for Spin. One assertion is that no acknowledged write
 * is lost, unless a majority was in doubt after it ran. The other holds even then: each leader has exactly the writes
 * that earlier leaders began with. Each NO_* macro removes a rule; ./run shows that each of them breaks an assertion.
 *
 * Each of these is one step: a promise, with the claimant's fetch from that voter; a proposal; an acceptance, with the
 * fetch and sync of the position; running a write; applying it; learning records, with dropping what lies beyond their
 * boundaries; catching up with a leader. Lost messages are steps that are not taken. Confirmations count at once and
 * for ever, so a write is acknowledged as soon as any node could reply. The voters are fixed, and only they lead.
 *
 * To save states, an event waits until it can be noticed. A voter restarts just before it promises, accepts or catches
 * up. It applies a write on its own only to confirm it, and learns no record on its own: a claimant may apply and learn
 * anything at any time, which covers whatever its promisers could have brought.
 */

#include "sets.h"

/* Three or five voters. */
#ifndef N
#define N 3
#endif
#ifndef TERMS
#define TERMS 3
#endif
/* The writes of each term. */
#ifndef WRITES
#define WRITES 1
#endif
/* How many voters may be in doubt at a time. The number of kills and power cuts has no limit. */
#ifndef DOUBTS
#define DOUBTS 0
#endif
/*
 * With 0, claims come in order, each ends the one before, and only the claimant moves between its promises.
 * Deposed leaders still run writes.
 */
#ifndef RIVALS
#define RIVALS 1
#endif

#define MAJORITY (N / 2 + 1)
/* Writes are bits, in the order of their terms. A record is named by its term, and 0 is the empty log. */
#define BEFORE(t) (BIT(((t) - 1) * WRITES) - 1)
#define WRITES_OF(t) (BEFORE((t) + 1) & ~BEFORE(t))
#define TERM_OF(w) ((w) / WRITES + 1)
/* A tail is a record and the term that proposed it, so that the higher term compares higher. */
#define TAIL(t, r) (8 * (t) + (r))
#define RECORD(tail) ((tail) % 8)

/* No later leader could lose a write of the last term, so only WITNESS runs one. It fails once that is acknowledged. */
#ifdef WITNESS
#define LAST_WRITE (TERMS * WRITES - 1)
#else
#define LAST_WRITE ((TERMS - 1) * WRITES - 1)
#endif

/* For each voter: its promise, its tail, and the last record that it knows to be committed. */
byte promised[N], tail[N], known[N];
/* Sets of writes. */
byte logged[N], synced[N], confirmed[N];
/* Sets of records: those of the voter's present origin, and those of all its processes. */
byte own[N], led[N];
/* An acting voter claims or leads the term of its promise. */
byte acting[N], inDoubt[N];

/*
 * For each claim: the number of promises, and of those without doubt. Their best tail, the records of their present
 * origins, and the records that those without doubt have led.
 */
byte promises[TERMS + 1], sound[TERMS + 1], best[TERMS + 1], present[TERMS + 1], vouched[TERMS + 1];
/* For each term: the record that it proposes now, the writes that a voter needs for it, and the acceptances. */
byte proposal[TERMS + 1], position[TERMS + 1], accepts[TERMS + 1];
/* For each record: the one before it, and as a set all up to it. Its origin's writes, including those still to run. */
byte previous[TERMS + 1], chain[TERMS + 1], stream[TERMS + 1];
/* For all boundaries up to a record: the writes beyond them, and the records whose origins they end. */
byte beyond[TERMS + 1], ended[TERMS + 1];
/* For each established term: the earlier writes that its leader began with. */
byte history[TERMS + 1];
/* Sets of terms. */
byte claimed, established;
/* The last committed record. */
byte committed;
/* Sets of writes. An excused write ran before a majority was in doubt, and may be lost. */
byte written, acknowledged, excused;

/* The choices of one step, which are cleared after it, and its scratch values. */
byte node, other, term, write;
hidden byte i, k, count, record;

#define SUM(of) (of(0) + of(1) + of(2) + (N > 3 -> of(N - 2) + of(N - 1) : 0))
#define DOUBT_OF(i) inDoubt[i]
#define IS_AFTER(r, earlier) ((r) != (earlier) && (chain[r] & BIT(earlier)))
#define IS_LEADER(i) (acting[i] && (established & BIT(promised[i])))
#define IS_CLAIMANT(i) (acting[i] && !chain[promised[i]])
#define IS_COLLECTING(i) (acting[i] && promises[promised[i]])

inline take(i, writes) {
#ifdef NO_TRUNCATION
  logged[i] = logged[i] | (writes);
#else
  logged[i] = (logged[i] | (writes)) & ~beyond[known[i]];
#endif
  synced[i] = synced[i] & logged[i]
}

/* Without power cuts, tracking syncs would only add states. */
inline sync(i) {
  synced[i] = (DOUBTS -> logged[i] : 0)
}

inline promise(i, t) {
  acting[i] = acting[i] && promised[i] == t;
  promised[i] = t
}

inline establish(i) {
  established = established | BIT(promised[i]);
  history[promised[i]] = logged[i] & BEFORE(promised[i]);
  inDoubt[i] = false
}

/* A power cut may undo this step, but then the voter is like one that has never taken it. */
inline learn(i, r) {
  if
  :: IS_AFTER(r, known[i]) ->
    known[i] = r;
    tail[i] = 0;
    own[i] = own[i] & ~ended[r];
    take(i, 0);
    if
    :: IS_CLAIMANT(i) -> best[promised[i]] = 0
    :: acting[i] && r == promised[i] -> establish(i)
    :: else -> acting[i] = false
    fi
  :: else
  fi
}

/* The voter promises, and the claimant hears it. */
inline answer(voter, claimant) {
  promise(voter, term);
  sync(voter);
  learn(claimant, known[voter]);
#ifndef NO_ADOPTION
  take(claimant, logged[voter]);
#endif
#ifndef NO_TAILS
  best[term] = (known[voter] == known[claimant] -> MAX(best[term], tail[voter]) : best[term]);
#endif
  promises[term]++;
  sound[term] = sound[term] + !inDoubt[voter];
#ifdef NO_NEW_ORIGIN
  present[term] = present[term] | led[voter];
#else
  present[term] = present[term] | own[voter];
#endif
#ifdef NO_DOUBT_OF_LEADER
  vouched[term] = vouched[term] | led[voter]
#else
  vouched[term] = vouched[term] | (inDoubt[voter] -> 0 : led[voter])
#endif
}

inline claim() {
  claimed = claimed | BIT(term);
  promised[node] = term;
  acting[node] = true;
  answer(node, node)
}

/* A tail may be committed already, and its leader may have acknowledged writes. */
#ifdef NO_TAIL_AS_LAST_RECORD
#define LAST_RECORD known[node]
#else
#define LAST_RECORD (best[term] -> RECORD(best[term]) : known[node])
#endif
#define HAS_LAST_LEADER (vouched[term] & BIT(LAST_RECORD))
#define MEETS_EVERY_MAJORITY (sound[term] > N - MAJORITY)
#define HAS_MAJORITY_IN_DOUBT (promises[term] - sound[term] >= MAJORITY)

#if defined(NO_MAJORITY_OF_PROMISES)
#define SUFFICES (promises[term] >= MAJORITY - 1)
#elif defined(NO_DOUBT)
#define SUFFICES (promises[term] >= MAJORITY)
#else
#define SUFFICES (promises[term] >= MAJORITY && (MEETS_EVERY_MAJORITY || HAS_LAST_LEADER || HAS_MAJORITY_IN_DOUBT))
#endif

/* The promises do not stop a leader of a higher term, so a boundary for its stream could cut acknowledged writes. */
#ifdef NO_RISING_TERMS
#define IS_RISING true
#else
#define IS_RISING (known[node] < term)
#endif
#define MAY_PROPOSE (IS_CLAIMANT(node) && IS_RISING && (promises[term] -> SUFFICES : !best[term]))

inline create_record() {
  record = known[node];
  previous[term] = record;
  chain[term] = chain[record] | BIT(term);
  beyond[term] = beyond[record];
  ended[term] = ended[record];
#ifndef NO_BOUNDARY
  if
  :: record && !(present[term] & BIT(record)) ->
    beyond[term] = beyond[term] | (stream[record] & ~logged[node]);
    for (k : 1 .. TERMS) {
      ended[term] = ended[term] | ((stream[record] & WRITES_OF(k)) -> BIT(k) : 0)
    }
  :: else
  fi;
#endif
  own[node] = own[node] | BIT(term);
  led[node] = led[node] | (DOUBTS -> BIT(term) : 0);
  for (k : 1 .. TERMS) {
    stream[term] = stream[term] | ((own[node] & BIT(k)) -> WRITES_OF(k) : 0)
  }
#ifdef NO_RECORD_BEFORE_WRITES
  establish(node);
#endif
  present[term] = 0
}

inline commit() {
  record = proposal[term];
  assert(previous[record] == committed || (chain[committed] & BIT(record)));
  committed = (previous[record] == committed -> record : committed);
  proposal[term] = 0; position[term] = 0; accepts[term] = 0
}

/* No claim follows, so the acceptances could only stop earlier leaders. Leaving them out saves states. */
#define IS_FINAL(t) (!RIVALS && (t) == TERMS)

/* The best tail comes first. Learning that its number is decided clears it, and the claimant's own record follows. */
inline propose() {
  if
  :: best[term] -> proposal[term] = RECORD(best[term])
  :: else -> proposal[term] = term; create_record()
  fi;
  position[term] = logged[node];
  accepts[term] = 0; promises[term] = 0; sound[term] = 0; vouched[term] = 0;
  if :: IS_FINAL(term) -> commit() :: else fi
}

#define IS_OPEN (proposal[term] && !IS_AFTER(known[node], previous[proposal[term]]))
#define MAY_ACCEPT (IS_OPEN && promised[node] <= term && tail[node] != TAIL(term, proposal[term]))

inline accept() {
  record = proposal[term];
  promise(node, term);
  learn(node, previous[record]);
#if defined(NO_POSITION)
  sync(node);
#elif defined(NO_SYNCED_POSITION)
  take(node, position[term]);
#else
  take(node, position[term]);
  sync(node);
#endif
  tail[node] = TAIL(term, record);
  accepts[term]++;
  if :: accepts[term] == MAJORITY -> commit() :: else fi
}

#define EARLIER_IN_STREAM(w) (stream[TERM_OF(w)] & written & (BIT(w) - 1))
#define UP_TO(w) (EARLIER_IN_STREAM(w) | BIT(w))
#ifdef NO_STEPPING_DOWN
#define RUNS_TERM ((own[node] & BIT(TERM_OF(write))) && known[node] == TERM_OF(write))
#else
#define RUNS_TERM (IS_LEADER(node) && promised[node] == TERM_OF(write))
#endif
#define MAY_RUN (RUNS_TERM && (WRITES_OF(TERM_OF(write)) & written) == (WRITES_OF(TERM_OF(write)) & (BIT(write) - 1)))

/* The leader counts without a confirmation. */
inline run_write() {
  written = written | BIT(write);
  logged[node] = logged[node] | BIT(write);
  confirmed[node] = confirmed[node] | BIT(write)
}

inline kill(i) {
  own[i] = 0;
  acting[i] = false
}

/* Loses any writes that are not synced, each with the rest of its stream. */
inline cut_power(i) {
  do
  :: write <= LAST_WRITE ->
    if
    :: logged[i] & ~synced[i] & BIT(write) -> logged[i] = logged[i] & ~BIT(write)
    :: !(logged[i] & BIT(write)) || !(EARLIER_IN_STREAM(write) & ~logged[i])
    fi;
    write++
  :: else -> break
  od;
  kill(i);
  inDoubt[i] = true;
  excused = (SUM(DOUBT_OF) >= MAJORITY -> written : excused)
}

#define MAY_CUT(i) (SUM(DOUBT_OF) - inDoubt[i] < DOUBTS)
#define MAY_LOSE(i) (MAY_CUT(i) && (logged[i] & ~synced[i]))

inline maybe_restart(i) {
  if :: own[i] -> kill(i) :: MAY_CUT(i) -> cut_power(i) :: skip fi
}

#ifdef NO_CURRENT_LEADER
#define MAY_END_DOUBT IS_LEADER(other)
#else
#define MAY_END_DOUBT (IS_LEADER(other) && promised[other] >= promised[node])
#endif

inline end_doubt() {
#ifndef NO_CATCHING_UP
  learn(node, known[other]);
  take(node, logged[other]);
#endif
  inDoubt[node] = false
}

/* A voter with a lower promise could lose the write, and then end its doubt at a deposed leader. */
#if defined(NO_FENCE)
#define MAY_CONFIRM(i, t) (promised[i] >= (t))
#elif defined(NO_PROMISE_BEFORE_CONFIRMING)
#define MAY_CONFIRM(i, t) (promised[i] <= (t))
#else
#define MAY_CONFIRM(i, t) (promised[i] == (t))
#endif
#ifdef NO_MAJORITY_OF_COPIES
#define COPIES (MAJORITY - 1)
#else
#define COPIES MAJORITY
#endif
/* The record must follow that of the write's own term: an earlier one says nothing about an origin that leads again. */
#define IS_KEPT(w) (IS_AFTER(committed, TERM_OF(w)) && (written & ~beyond[committed] & BIT(w)))

#define IS_WANTED (written & ~acknowledged & ~excused & ~confirmed[node] & BIT(write))

inline confirm() {
#ifndef NO_PROMISE_BEFORE_CONFIRMING
  if :: promised[node] < TERM_OF(write) -> promise(node, TERM_OF(write)) :: else fi;
#endif
  take(node, UP_TO(write))
}

inline acknowledge() {
  for (k : 0 .. LAST_WRITE) {
    count = 0;
    for (i : 0 .. N - 1) {
      confirmed[i] = confirmed[i] | (MAY_CONFIRM(i, TERM_OF(k)) -> logged[i] & BIT(k) : 0);
      count = count + (confirmed[i] >> k & 1)
    }
    acknowledged = acknowledged | (count >= COPIES || IS_KEPT(k) -> BIT(k) : 0)
  }
  acknowledged = acknowledged & ~excused;
  for (i : 0 .. N - 1) {
    confirmed[i] = confirmed[i] & ~acknowledged & ~excused
  }
}

inline check_writes() {
  assert(!(acknowledged & beyond[committed]));
  for (k : 1 .. TERMS) {
    if
    :: established & BIT(k) ->
      assert(!(acknowledged & BEFORE(k) & ~history[k]));
      for (i : 0 .. N - 1) {
        assert(!IS_LEADER(i) || promised[i] < k || (logged[i] & BEFORE(k)) == history[k])
      }
    :: else
    fi
  }
#ifdef WITNESS
  /* Every term has acknowledged a write, the first leader has led again, and a boundary has ended an origin. */
  assert(!(acknowledged == BEFORE(TERMS + 1) && ended[committed] && (stream[TERMS] & WRITES_OF(1))));
#endif
  skip
}

/* Clears what no later step reads, so that equal situations are one state. */
inline tidy() {
  count = 0;
  for (i : 0 .. N - 1) {
    acting[i] = acting[i] && (RIVALS || IS_LEADER(i) || claimed < BIT(promised[i] + 1));
    count = count | (IS_CLAIMANT(i) -> BIT(promised[i]) : 0);
    if
    :: IS_FINAL(promised[i]) && !acting[i] ->
      tail[i] = 0; known[i] = 0; logged[i] = 0; synced[i] = 0; own[i] = 0; led[i] = 0
    :: else
    fi
  }
  for (i : 0 .. N - 1) {
    if
    :: !RIVALS && chain[TERMS] -> tail[i] = 0; synced[i] = 0; led[i] = 0; inDoubt[i] = false
    :: else
    fi
  }
  for (k : 1 .. TERMS) {
    if
    :: !(count & BIT(k)) -> promises[k] = 0; sound[k] = 0; best[k] = 0; present[k] = 0; vouched[k] = 0
    :: else
    fi;
    if
    :: !RIVALS && claimed >= BIT(k + 1) -> proposal[k] = 0; position[k] = 0; accepts[k] = 0
    :: else
    fi
  }
}

/* The voters are alike, and nothing else refers to them by number. So any order stands for all its permutations. */
#define ROLE(i) (promised[i] << 24 | tail[i] << 18 | known[i] << 15 | own[i] << 9 | led[i] << 3 | acting[i] << 1)
#define DATA(i) (logged[i] << 17 | synced[i] << 9 | confirmed[i] << 1 | inDoubt[i])
#define IS_BELOW(a, b) (ROLE(a) == ROLE(b) -> DATA(a) < DATA(b) : ROLE(a) < ROLE(b))
#define SWAP(of) count = of[k]; of[k] = of[k - 1]; of[k - 1] = count

inline sort_voters() {
  for (i : 1 .. N - 1) {
    k = i;
    do
    :: k > 0 && IS_BELOW(k, k - 1) ->
      SWAP(promised); SWAP(tail); SWAP(known); SWAP(logged); SWAP(synced); SWAP(confirmed);
      SWAP(own); SWAP(led); SWAP(acting); SWAP(inDoubt);
      k--
    :: else -> break
    od
  }
}

#define IS_FREE (RIVALS || !SUM(IS_COLLECTING))
#define MAY_CLAIM (promised[node] < term && (RIVALS -> !(claimed & BIT(term)) : claimed == BIT(term) - 2))
#define MAY_FETCH (acting[node] && !(IS_COLLECTING(node) && promises[promised[node]] < MAJORITY))
/* Of two voters in the same state, only one needs to move. */
#define IS_TWIN(i) (i > 0 && !IS_BELOW(i - 1, i))
#define FOR_ANY(value, first, last) value = first; do :: value < (last) -> value++ :: break od; skip
/* A choice that is not possible ends as a step that changes nothing. */
#define REQUIRE(condition) if :: condition :: else -> goto next fi

init {
  chain[0] = BIT(0);
  do
  :: atomic {
      FOR_ANY(node, 0, N - 1);
      REQUIRE(!IS_TWIN(node) && (IS_FREE || IS_COLLECTING(node)));
      if
      :: IS_COLLECTING(node) ->
        term = promised[node]; FOR_ANY(other, 0, N - 1); REQUIRE(promised[other] < term && !IS_TWIN(other));
        maybe_restart(other); d_step { answer(other, node) }
      :: IS_CLAIMANT(node) -> term = promised[node]; REQUIRE(MAY_PROPOSE); d_step { propose() }
      :: MAY_FETCH && known[node] != committed ->
        FOR_ANY(term, 1, TERMS); REQUIRE(chain[committed] & BIT(term)); d_step { learn(node, term) }
      :: MAY_FETCH && (written & ~logged[node]) ->
        FOR_ANY(write, 0, LAST_WRITE); REQUIRE(written & BIT(write)); d_step { take(node, UP_TO(write)) }
      :: IS_FREE ->
        FOR_ANY(term, 1, TERMS);
        if
        :: MAY_CLAIM -> maybe_restart(node); d_step { claim() }
        :: MAY_ACCEPT -> if :: MAY_LOSE(node) -> cut_power(node) :: skip fi; d_step { accept() }
        :: else -> goto next
        fi
      :: IS_FREE && established ->
        FOR_ANY(write, 0, LAST_WRITE);
        if
        :: MAY_RUN -> d_step { run_write() }
        :: IS_WANTED && (promised[node] < TERM_OF(write) || MAY_CONFIRM(node, TERM_OF(write))) -> d_step { confirm() }
        :: else -> goto next
        fi
      :: IS_FREE && (RIVALS || claimed < BIT(TERMS)) && (inDoubt[node] || MAY_LOSE(node)) ->
        FOR_ANY(other, 0, N - 1); REQUIRE(other != node && MAY_END_DOUBT);
        if :: MAY_LOSE(node) -> cut_power(node) :: inDoubt[node] fi; d_step { end_doubt() }
      fi;
      d_step { acknowledge(); check_writes(); tidy(); sort_voters(); skip }
next: node = 0; other = 0; term = 0; write = 0
    }
  od
}
