/*
 * Voters that lose parts of their logs and know it (docs/internals/consensus.md), for Spin. The assertion is that one
 * commit number never gets two entries. Each NO_* macro removes a rule; ./run shows that each of them breaks it.
 *
 * Any voter may lose its promise, its tail or its applied entry, at any time and any number of times, as long as some
 * voter keeps a committed entry. A voter's memory of its last entry is only a lower bound, so the model has none.
 * Unlike in voters.pml the voters are fixed, and each sync session is a step of its own.
 */

#include "sets.h"

#define N 3
#ifndef TERMS
#define TERMS 2
#endif

#define ALL (BIT(N) - 1)
/* A leader that has no vote, so that no session asks for its promise. */
#define LEARNER N
#define ENDED 255
/* Terms are even promises. An odd promise is a fresh term, which no leader has. */
#define PROMISE(t) (2 * (t))

/* For each voter. A tail is named by its term. */
byte promised[N], tail[N];
/* For each damaged voter: its session partners, those of them that were intact, and their highest promise. */
byte met[N], intact[N], highest[N];
/* Sets of voters. One with a gap knew before its sessions that the number is decided. */
byte applied, damaged, gap;
/* For each term, from 1. An entry is named by the term that proposed it first. */
byte entry[TERMS + 1], leader[TERMS + 1], acknowledged[TERMS + 1];
/* The entry, and the lowest term that committed it. */
byte committed, committedIn;

/* The choices of one step, which are cleared after it, and its scratch values. */
byte node, other, term, partners;
hidden byte k, ok, best;

/* Counting the answers to such a term would only add states. */
#define IS_SETTLED(t) (entry[t] == committed && t >= committedIn)
#define CHOOSE(value, last) do :: value < (last) -> value++ :: break od; skip

#ifdef NO_WITHHELD_VOTE
#define VOTING ALL
#else
#define VOTING (ALL & ~damaged)
#endif

inline decide(value) {
  assert(committed == 0 || committed == value);
  committed = value
}

/* Proposer.Step. A leader that meets an applied entry goes on to the next number. */
inline prepare() {
  CHOOSE(partners, ALL);
  d_step {
    ok = IS_MAJORITY(partners, ALL) && !(partners & ~VOTING) && !((partners | BIT(other)) & applied);
    best = 0;
    for (k : 0 .. N - 1) {
      ok = ok && !(((partners | BIT(other)) & BIT(k)) && promised[k] > PROMISE(term));
      best = ((partners & BIT(k)) -> MAX(best, tail[k]) : best)
    }
    /* Even a leader that cannot vote stores its entry, and with it the term. */
    for (k : 0 .. N - 1) {
      promised[k] = (ok && ((partners | BIT(other)) & BIT(k)) -> PROMISE(term) : promised[k]);
      tail[k] = (ok && k == other -> term : tail[k])
    }
    leader[term] = (ok -> other : 0);
    entry[term] = (ok -> (best -> entry[best] : term) : 0)
  }
}

/* Voter.Settle. A voter that has applied the number acknowledges too. */
inline acknowledge() {
  if
  :: leader[term] != ENDED && promised[node] <= PROMISE(term) && (VOTING & BIT(node)) ->
    promised[node] = PROMISE(term);
    tail[node] = ((applied & BIT(node)) -> tail[node] : term);
    acknowledged[term] = (IS_SETTLED(term) -> 0 : acknowledged[term] | BIT(node))
  :: else
  fi
}

inline commit() {
  decide(entry[term]);
  committedIn = (committedIn && committedIn < term -> committedIn : term);
  acknowledged[term] = 0
}

inline forget_sessions(i) {
  met[i] = 0; intact[i] = 0; highest[i] = 0;
  gap = gap & ~BIT(i)
}

/* Sets ok if a committed entry is on some voter. A tail from before the committing term may lose to another. */
inline check_survival() {
  ok = !committed || applied;
  for (k : 0 .. N - 1) {
    ok = ok || (entry[tail[k]] == committed && tail[k] >= committedIn)
  }
}

/*
 * The restart changes the registry. That discards this node's earlier answers and the unfinished sessions of others,
 * and ends the term of a leader without a vote.
 */
inline restart() {
  damaged = damaged | BIT(node);
  for (k : 1 .. TERMS) {
    acknowledged[k] = acknowledged[k] & ~BIT(node);
#ifdef NO_END_OF_LEARNER_TERM
    ok = leader[k] == node;
#else
    ok = leader[k] == node || leader[k] == LEARNER;
#endif
    leader[k] = (ok && entry[k] -> ENDED : leader[k]);
    acknowledged[k] = (ok -> 0 : acknowledged[k])
  }
  forget_sessions(node);
#ifndef NO_SAME_REGISTRY
  /* A voter that has met this node already may not hear of the restart in time. */
  for (k : 0 .. N - 1) {
    if
    :: !(met[k] & BIT(node)) -> forget_sessions(k)
    :: else
    fi
  }
  skip
#endif
}

/*
 * Loses the promise, and perhaps one more record: an earlier tail may come back. Larger losses are several such steps.
 * A voter that kept its promise could only take fewer steps.
 */
inline lose(record, earlier) {
  d_step {
    term = tail[node]; partners = applied;
    record = earlier;
    do :: tail[node] && !entry[tail[node]] -> tail[node]-- :: else -> break od;
    check_survival();
    if
    :: ok -> promised[node] = PROMISE(tail[node]); restart()
    :: else -> tail[node] = term; applied = partners
    fi;
    skip
  }
}

/* Electorate.OnCompleted and OnTail. */
inline sync() {
  gap = gap | (committed && !met[node] -> BIT(node) : 0);
  met[node] = met[node] | BIT(other);
  intact[node] = intact[node] | (BIT(other) & ~damaged);
  applied = applied | ((applied & BIT(other)) -> BIT(node) : 0);
  tail[node] = MAX(tail[node], tail[other]);
  promised[node] = MAX(promised[node], PROMISE(tail[node]));
  highest[node] = MAX(highest[node], promised[other]);
  highest[node] = (highest[node] > promised[node] -> highest[node] : 0)
}

#ifdef NO_SESSIONS_WITH_ALL
#define HAS_MET_ALL IS_MAJORITY(met[node] | BIT(node), ALL)
#else
#define HAS_MET_ALL ((met[node] | BIT(node)) == ALL)
#endif

/* Electorate.Check. A tail in a gap is committed without a round. A fresh term above none would stop no leader. */
inline install() {
  if
  :: HAS_MET_ALL && (gap & ~applied & BIT(node)) && tail[node] -> decide(entry[tail[node]])
  :: else
  fi;
  promised[node] = MAX(promised[node], highest[node]);
#ifndef NO_FRESH_PROMISE
  promised[node] = promised[node] | (promised[node] && 2 * COUNT(intact[node]) < N);
#endif
  damaged = damaged & ~BIT(node);
  forget_sessions(node)
}

init {
  do
  :: atomic {
      if
      :: term = 1; CHOOSE(term, TERMS);
        if
        :: !entry[term] ->
          /* The voters are alike, so term t needs only the first t of them as leaders. */
          if :: CHOOSE(other, term - 1) :: other = LEARNER fi;
          prepare()
        :: entry[term] -> CHOOSE(node, N - 1); d_step { acknowledge() }
        :: IS_MAJORITY(acknowledged[term], ALL) -> commit()
        fi
      :: CHOOSE(node, N - 1);
        if
        :: lose(tail[node], tail[node])
        :: tail[node] -> lose(tail[node], tail[node] - 1)
        :: applied & BIT(node) -> lose(applied, applied & ~BIT(node))
        :: committed -> applied = applied | BIT(node)
        :: damaged & BIT(node) ->
          CHOOSE(other, N - 1);
          if
          :: other != node -> d_step { sync() }
          :: other == node && (HAS_MET_ALL || IS_MAJORITY(intact[node], ALL)) -> d_step { install() }
          :: else
          fi
        fi
      fi;
      node = 0; other = 0; term = 0; partners = 0
    }
  od
}
