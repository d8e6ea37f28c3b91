kith_room(demo ROOMS http platform ALONE models_tour.cpp)
